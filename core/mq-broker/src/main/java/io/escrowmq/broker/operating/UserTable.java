package io.escrowmq.broker.operating;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.encryption.EncryptionKey;
import io.escrowmq.broker.encryption.KeyRing;
import io.escrowmq.broker.encryption.KeyRingSource;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.protocol.BrokerStatistics;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.tx.RandomBytesSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and writes the rows of users, and keeps all of them encrypted with the active key. Each row
 * contains the id of its encryption key, so re-encryption can be interrupted at any point. Blocking
 * and thread-safe.
 */
public final class UserTable {

  /** The interval between two calls of {@link #applyKeys}. */
  public static final long KEY_CHECK_INTERVAL_MS = 10_000;

  private static final Logger LOG = LoggerFactory.getLogger(UserTable.class);
  private static final int ROWS_PER_BATCH = 250;

  /**
   * The placeholder for the key id of a row that cannot be decrypted. Such a row is never
   * rewritten.
   */
  private static final String UNREADABLE = "unreadable";

  private final Storage storage;
  private final KeyRingSource source;
  private final StoredAuditLog audit;
  private final RandomBytesSource random;
  private final Map<String, String> keyIdByUser = new ConcurrentHashMap<>();

  /**
   * The keys by id. A key that was removed from the key file stays here until no row needs it.
   * Guarded by this.
   */
  private final Map<String, EncryptionKey> keys = new HashMap<>();

  private volatile KeyRingSource.Reading reading;

  /** Whether all readable rows are encrypted with the active key. Guarded by this. */
  private boolean rewritten;

  UserTable(Storage storage, KeyRingSource source, StoredAuditLog audit, RandomBytesSource random) {
    this.storage = storage;
    this.source = source;
    this.audit = audit;
    this.random = random;
    this.reading = source.read();
    keys.putAll(reading.keys().keys());
  }

  /**
   * Counts user rows by the id of their encryption key, without decrypting them.
   *
   * @param limit the number of rows to read
   */
  public static SortedMap<String, Integer> countByKey(Tables tables, int limit) {
    SortedMap<String, Integer> counts = new TreeMap<>();
    TableScan.rows(
            tables, UserCodec.TABLE, Bytes.EMPTY, Optional.empty(), Math.min(limit, ROWS_PER_BATCH))
        .limit(limit)
        .forEach(row -> counts.merge(EncryptedUserCodec.keyId(row), 1, Integer::sum));
    return counts;
  }

  /**
   * Reads all users.
   *
   * @throws io.escrowmq.broker.encryption.EncryptionKeyException if a key is missing
   */
  synchronized List<User> load() {
    List<TableRow> rows = TableScan.all(storage.tables(), UserCodec.TABLE);
    List<String> keyIds = rows.stream().map(EncryptedUserCodec::keyId).distinct().toList();
    reading
        .refusalOf(keyIds)
        .ifPresent(refusal -> {
          throw refusal;
        });
    rewritten = keyIds.stream().allMatch(reading.keys().active().id()::equals);
    return rows.stream().map(this::load).toList();
  }

  private User load(TableRow row) {
    String name = row.key().asUtf8();
    String keyId = EncryptedUserCodec.keyId(row);
    Optional<User> user = decode(row);
    keyIdByUser.put(name, user.isPresent() ? keyId : UNREADABLE);
    if (user.isPresent()) {
      return user.get();
    }
    if (reading.keys().lost().contains(keyId)) {
      LOG.warn("user {} needs a new secret, because key {} is lost", name, keyId);
      return EncryptedUserCodec.decodeWithoutSecret(row);
    }
    LOG.error(
        "user {} is disabled, because its row in the store is damaged or was changed by another"
            + " program; set its secret, type and roles again, and enable it",
        name);
    return new User(name, Secret.NONE, User.Type.NORMAL, User.Status.DISABLED);
  }

  /** Returns the row's user, or one who cannot log in if the secret is unreadable. */
  User decodeOrLock(TableRow row) {
    return decode(row)
        .orElseGet(() ->
            reading.keys().lost().contains(EncryptedUserCodec.keyId(row))
                ? EncryptedUserCodec.decodeWithoutSecret(row)
                : new User(
                    row.key().asUtf8(), Secret.NONE, User.Type.NORMAL, User.Status.DISABLED));
  }

  /** Returns the row's value with the active key; unchanged if the secret is unreadable. */
  Bytes withActiveKey(TableRow row) {
    return EncryptedUserCodec.keyId(row).equals(reading.keys().active().id())
        ? row.value()
        : decode(row).map(this::encode).orElse(row.value());
  }

  /** Stores a row that another server may have encrypted. Throws if the key is missing. */
  synchronized void putRow(TableRow row, Consumer<User> onApplied) {
    if (decode(row).isEmpty()) {
      applyKeys();
      reading
          .refusalOf(List.of(EncryptedUserCodec.keyId(row)))
          .ifPresent(refusal -> {
            throw refusal;
          });
    }
    User user = decodeOrLock(row);
    String keyId = decode(row).isPresent() ? reading.keys().active().id() : UNREADABLE;
    StoreWrites.atomic(
        storage,
        WriteBatch.of(new Mutation.Put(UserCodec.TABLE, row.key(), withActiveKey(row))),
        () -> {
          keyIdByUser.put(user.name(), keyId);
          onApplied.accept(user);
        });
  }

  synchronized Optional<User> decode(TableRow row) {
    String keyId = EncryptedUserCodec.keyId(row);
    return keyId.equals(KeyRing.PLAINTEXT)
        ? Optional.of(UserCodec.decode(row))
        : Optional.ofNullable(keys.get(keyId)).flatMap(key -> EncryptedUserCodec.decode(row, key));
  }

  /** Stores a user, together with the other mutations of the batch. */
  synchronized void put(User user, WriteBatch.Builder batch, Runnable onApplied) {
    String keyId = reading.keys().active().id();
    StoreWrites.atomic(
        storage,
        batch.add(row(user)).build(),
        () -> {
          keyIdByUser.put(user.name(), keyId);
          onApplied.run();
        });
  }

  /** Deletes a user, together with the other mutations of the batch. */
  synchronized void delete(String name, WriteBatch.Builder batch, Runnable onApplied) {
    batch.add(new Mutation.Delete(UserCodec.TABLE, UserCodec.key(name)));
    StoreWrites.atomic(
        storage,
        batch.build(),
        () -> {
          keyIdByUser.remove(name);
          onApplied.run();
        });
  }

  Bytes encode(User user) {
    return reading
        .keys()
        .active()
        .key()
        .map(key -> EncryptedUserCodec.value(user, key, random.bytes(EncryptionKey.NONCE_BYTES)))
        .orElseGet(() -> UserCodec.value(user));
  }

  private Mutation row(User user) {
    return new Mutation.Put(UserCodec.TABLE, UserCodec.key(user.name()), encode(user));
  }

  /**
   * Reads the key file again, and rewrites the rows that do not have the active key. After a
   * failure, the next call continues the rewrite.
   */
  public void applyKeys() {
    KeyRingSource.Reading current = source.read();
    synchronized (this) {
      rewritten &= current.keys().active().id().equals(reading.keys().active().id());
      reading = current;
      keys.putAll(current.keys().keys());
      rewritten = rewritten || rewriteAll();
      if (rewritten) {
        keys.keySet().retainAll(current.keys().keys().keySet());
      }
    }
  }

  /**
   * Rewrites every row that is not stored with the active key. Returns false if a row changed
   * concurrently, which can happen after a write with an unknown outcome.
   */
  private boolean rewriteAll() {
    String target = reading.keys().active().id();
    List<TableRow> rows = TableScan.all(storage.tables(), UserCodec.TABLE);
    List<TableRow> outdated = new ArrayList<>();
    for (TableRow row : rows) {
      String name = row.key().asUtf8();
      if (!UNREADABLE.equals(keyIdByUser.get(name))) {
        String keyId = EncryptedUserCodec.keyId(row);
        keyIdByUser.put(name, keyId);
        if (!keyId.equals(target)) {
          outdated.add(row);
        }
      }
    }
    for (int from = 0; from < outdated.size(); from += ROWS_PER_BATCH) {
      int to = Math.min(from + ROWS_PER_BATCH, outdated.size());
      if (!rewrite(outdated.subList(from, to), target)) {
        return false;
      }
    }
    if (!outdated.isEmpty()) {
      LOG.info(
          "the secrets of {} users are now {}",
          outdated.size(),
          target.equals(KeyRing.PLAINTEXT) ? "stored unencrypted" : "encrypted with key " + target);
    }
    return true;
  }

  private boolean rewrite(List<TableRow> rows, String target) {
    WriteBatch.Builder batch = WriteBatch.builder();
    List<String> names = new ArrayList<>();
    Map<String, Integer> before = new TreeMap<>();
    for (TableRow row : rows) {
      String name = row.key().asUtf8();
      Optional<User> user = decode(row);
      if (user.isPresent()) {
        batch.add(new Mutation.Require(UserCodec.TABLE, row.key(), row.version()));
        batch.add(row(user.get()));
        names.add(name);
        before.merge(EncryptedUserCodec.keyId(row), 1, Integer::sum);
      } else {
        LOG.error("the row of user {} in the store is damaged; set its secret again", name);
        keyIdByUser.put(name, UNREADABLE);
      }
    }
    if (names.isEmpty()) {
      return true;
    }
    String action = target.equals(KeyRing.PLAINTEXT) ? "secrets.decrypt" : "secrets.encrypt";
    batch.add(audit.record(action, target, before, Map.of(target, names.size())));
    if (!StoreWrites.atomic(storage, batch.build()).applied()) {
      return false;
    }
    names.forEach(name -> keyIdByUser.put(name, target));
    return true;
  }

  /**
   * Adds the numbers of users whose secrets are unencrypted, unreadable or encrypted with an old
   * key. Does not block.
   */
  public void addTo(Map<String, Long> statistics) {
    KeyRingSource.Reading current = reading;
    String active = current.keys().active().id();
    Map<String, Long> counts = new HashMap<>();
    keyIdByUser.values().forEach(keyId -> counts.merge(keyId, 1L, Long::sum));
    statistics.put(
        BrokerStatistics.SECRETS_UNENCRYPTED, counts.getOrDefault(KeyRing.PLAINTEXT, 0L));
    statistics.put(BrokerStatistics.SECRETS_UNREADABLE, counts.getOrDefault(UNREADABLE, 0L));
    counts.keySet().removeAll(List.of(KeyRing.PLAINTEXT, UNREADABLE, active));
    statistics.put("secrets-with-old-key", counts.values().stream().reduce(0L, Long::sum));
    statistics.put(BrokerStatistics.KEY_FILE_UNUSABLE, current.problem().isPresent() ? 1L : 0L);
  }
}
