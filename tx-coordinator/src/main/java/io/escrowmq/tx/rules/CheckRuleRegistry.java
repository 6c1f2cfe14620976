package io.escrowmq.tx.rules;

import io.escrowmq.spi.protocol.transactions.CheckRulesDesk.Entry;
import io.escrowmq.spi.protocol.transactions.CheckRulesDesk.Rules;
import io.escrowmq.spi.protocol.transactions.CheckRulesDesk.Scope;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.engine.Receipts;
import io.escrowmq.tx.audit.AuditTrail;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the cluster's check rules and the overrides of groups and topics. For each field, the topic
 * takes precedence over the group, and the group over the cluster. Overrides are rows of the store,
 * each written in one batch with its audit record. Thread-safe; lookups are served from memory.
 */
public final class CheckRuleRegistry {

  /** The maximum number of groups and topics with their own rules. */
  public static final int MAX_ENTRIES = 10_000;

  /** The table of overrides. The key is the scope's letter and the name. */
  public static final String TABLE = "tx-policies";

  private static final Logger log = LoggerFactory.getLogger(CheckRuleRegistry.class);
  private static final int PAGE_SIZE = 1000;
  private static final int MAX_NAME_LENGTH = 255;

  private final Storage storage;
  private final TimeSource time;
  private final CheckRules cluster;

  private final Map<Key, Rules> changes = new ConcurrentHashMap<>();

  /** Serializes changes, so that each audit record has the correct previous state. */
  private final ReentrantLock changing = new ReentrantLock();

  private CheckRuleRegistry(Storage storage, TimeSource time, CheckPolicy policy) {
    this.storage = storage;
    this.time = time;
    this.cluster = policy.rules();
  }

  /**
   * Supplies additional mutations for the batch of a change, for callers that keep their own audit
   * record.
   */
  @FunctionalInterface
  public interface ExtraMutations {

    /** Returns the mutations for the old and the new rules, which are given as JSON objects. */
    List<Mutation> of(String before, String after);
  }

  private record Key(Scope scope, String name) {

    Bytes bytes() {
      return Bytes.utf8((scope == Scope.GROUP ? "g:" : "t:") + name);
    }

    static Key of(Bytes bytes) {
      String text = bytes.asUtf8();
      return new Key(text.charAt(0) == 'g' ? Scope.GROUP : Scope.TOPIC, text.substring(2));
    }
  }

  /** Loads the overrides from the store. Blocks. */
  public static CheckRuleRegistry open(Storage storage, TimeSource time, CheckPolicy policy) {
    CheckRuleRegistry registry = new CheckRuleRegistry(storage, time, policy);
    Optional<Bytes> after = Optional.empty();
    while (true) {
      List<TableRow> page = storage.tables().scan(TABLE, Bytes.EMPTY, after, PAGE_SIZE);
      for (TableRow row : page) {
        registry.changes.put(Key.of(row.key()), CheckRulesCodec.decode(row.value()));
      }
      if (page.size() < PAGE_SIZE) {
        return registry;
      }
      after = Optional.of(page.getLast().key());
    }
  }

  /** Returns the effective rules for a message of the group on the topic. */
  public CheckRules of(String producerGroup, String topic) {
    if (changes.isEmpty()) {
      return cluster;
    }
    Rules group = changes.getOrDefault(new Key(Scope.GROUP, producerGroup), CheckRulesCodec.NONE);
    Rules ofTopic = changes.getOrDefault(new Key(Scope.TOPIC, topic), CheckRulesCodec.NONE);
    return cluster.changedBy(group).changedBy(ofTopic);
  }

  /** Returns all overrides from memory, groups first, sorted by name. */
  public List<Entry> all() {
    List<Entry> all = new ArrayList<>();
    changes.forEach((key, value) -> all.add(new Entry(key.scope(), key.name(), value)));
    all.sort(Comparator.comparing(Entry::scope).thenComparing(Entry::name));
    return all;
  }

  /**
   * Replaces the overrides of a group or topic. The new rules apply from each transaction's next
   * check-back on. Blocks.
   *
   * @throws IllegalArgumentException if a value is out of its range, or there are too many entries
   */
  public void put(
      Scope scope, String name, Rules overrides, String operator, ExtraMutations extra) {
    Key key = new Key(scope, name);
    validate(scope, name, overrides);
    change(key, Optional.of(overrides), operator, extra);
    log.info(
        "Check rules of {} {} were set by {}: {}",
        scope,
        name,
        operator,
        CheckRulesCodec.encode(overrides).asUtf8());
  }

  /**
   * Removes the overrides of a group or topic. Blocks.
   *
   * @return false if there were none
   */
  public boolean remove(Scope scope, String name, String operator, ExtraMutations extra) {
    boolean removed = change(new Key(scope, name), Optional.empty(), operator, extra);
    if (removed) {
      log.info("Check rules of {} {} were removed by {}", scope, name, operator);
    }
    return removed;
  }

  /** Writes the row and its audit record. Returns false if there is nothing to remove. */
  private boolean change(
      Key key, Optional<Rules> overrides, String operator, ExtraMutations extra) {
    return write(
        key,
        overrides.map(CheckRulesCodec::encode),
        (before, after) -> {
          List<Mutation> records = new ArrayList<>();
          records.add(
              AuditTrail.ruleChange(
                  new AuditTrail.RuleChange(key.scope(), key.name(), before, after, operator),
                  time.nowMs()));
          records.addAll(extra.of(before, after));
          return records;
        });
  }

  /** Throws the exception that {@link #put} would throw. */
  public void validate(Scope scope, String name, Rules overrides) {
    Key key = new Key(scope, name);
    if (name.isBlank() || name.length() > MAX_NAME_LENGTH) {
      throw new IllegalArgumentException(
          "the name must have 1 to " + MAX_NAME_LENGTH + " characters: " + name);
    }
    if (changes.size() >= MAX_ENTRIES && !changes.containsKey(key)) {
      throw new IllegalArgumentException(
          "at most " + MAX_ENTRIES + " groups and topics can have their own rules");
    }
    CheckRules _ = cluster.changedBy(overrides);
  }

  /** Stores a row that the caller has validated and audited, unchanged. Blocks. */
  public void apply(Scope scope, String name, Optional<Bytes> row) {
    write(new Key(scope, name), row, (_, _) -> List.of());
  }

  private boolean write(Key key, Optional<Bytes> value, ExtraMutations extra) {
    Optional<Rules> overrides = value.map(CheckRulesCodec::decode);
    changing.lock();
    try {
      Optional<Rules> before = Optional.ofNullable(changes.get(key));
      if (before.isEmpty() && overrides.isEmpty()) {
        return false;
      }
      Mutation row =
          value.isPresent()
              ? new Mutation.Put(TABLE, key.bytes(), value.get())
              : new Mutation.Delete(TABLE, key.bytes());

      WriteBatch batch =
          WriteBatch.builder().add(row).addAll(extra.of(json(before), json(overrides))).build();

      return Receipts.follow(
              storage.write(batch),
              _ -> {
                overrides.ifPresentOrElse(it -> changes.put(key, it), () -> changes.remove(key));
                return true;
              })
          .join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    } finally {
      changing.unlock();
    }
  }

  private static String json(Optional<Rules> changes) {
    return CheckRulesCodec.encode(changes.orElse(CheckRulesCodec.NONE)).asUtf8();
  }
}
