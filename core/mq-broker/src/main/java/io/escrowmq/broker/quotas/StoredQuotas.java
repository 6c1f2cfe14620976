package io.escrowmq.broker.quotas;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.runtime.SenderContentionDetector;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.quotas.QuotaAdmin;
import io.escrowmq.spi.protocol.quotas.QuotaEntity;
import io.escrowmq.spi.protocol.quotas.QuotaKind;
import io.escrowmq.spi.protocol.quotas.QuotaLimits;
import io.escrowmq.spi.protocol.quotas.QuotaUsage;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the quotas, and passes each change to the {@link QuotaManager} once it is durable.
 * Thread-safe.
 */
public final class StoredQuotas implements QuotaAdmin {

  /** The maximum number of users and topics that have limits of their own. */
  static final int MAX_QUOTAS = 10_000;

  private static final Logger LOG = LoggerFactory.getLogger(StoredQuotas.class);

  private final Storage storage;
  private final StoredAuditLog audit;
  private final TopicManager topics;
  private final boolean authenticates;
  private final QuotaManager manager;
  private volatile Map<QuotaEntity, QuotaLimits> quotas = Map.of();

  /**
   * Loads the quotas and puts them in force. Blocks.
   *
   * @param authenticates whether the server knows the user of a request
   */
  public StoredQuotas(
      Storage storage,
      StoredAuditLog audit,
      TopicManager topics,
      boolean authenticates,
      BrokerRuntime runtime,
      SenderContentionDetector contention) {

    this.storage = storage;
    this.audit = audit;
    this.topics = topics;
    this.authenticates = authenticates;
    this.manager = new QuotaManager(runtime, topics, contention);
    Map<QuotaEntity, QuotaLimits> loaded = new TreeMap<>();
    for (TableRow row : TableScan.all(storage.tables(), QuotaCodec.TABLE)) {
      String key = row.key().asUtf8();
      for (QuotaEntity.Type type : QuotaEntity.Type.values()) {
        String prefix = QuotaCodec.prefix(type);
        if (key.startsWith(prefix)) {
          loaded.put(
              new QuotaEntity(type, key.substring(prefix.length())), QuotaCodec.limitsOf(row));
        }
      }
    }
    if (!authenticates
        && loaded.keySet().stream().anyMatch(it -> it.type() == QuotaEntity.Type.USER)) {
      LOG.warn(
          "The quotas of users have no effect, because this server does not authenticate clients");
    }
    apply(loaded);
  }

  public QuotaManager manager() {
    return manager;
  }

  @Override
  public Map<QuotaEntity, QuotaLimits> list() {
    return quotas;
  }

  @Override
  public List<QuotaUsage> usage() {
    return manager.usage();
  }

  @Override
  public void validate(QuotaEntity entity, QuotaLimits limits) {
    if (entity.type() == QuotaEntity.Type.USER) {
      checkUser(entity);
    } else {
      checkTopic(entity, limits);
    }
    limits.values().forEach(StoredQuotas::checkRange);
    if (limits.isEmpty()) {
      throw BrokerExceptions.invalidParameter(
          "the quota of " + entity.text() + " has no limit",
          "Set at least one limit, or delete the quota.");
    }
    if (!quotas.containsKey(entity) && quotas.size() >= MAX_QUOTAS) {
      throw BrokerExceptions.invalidParameter(
          "the limit of " + MAX_QUOTAS + " quotas has been reached",
          "Use a default instead of a quota for each user or topic.");
    }
  }

  @Override
  public synchronized void put(QuotaEntity entity, QuotaLimits limits) {
    validate(entity, limits);
    if (!limits.equals(quotas.get(entity))) {
      write(
          new Mutation.Put(QuotaCodec.TABLE, QuotaCodec.key(entity), QuotaCodec.value(limits)),
          "quota.set",
          entity,
          limits);
      LOG.info("quota of {} set: {}", entity.text(), describe(limits));
    }
  }

  @Override
  public synchronized boolean remove(QuotaEntity entity) {
    if (!quotas.containsKey(entity)) {
      return false;
    }
    write(
        new Mutation.Delete(QuotaCodec.TABLE, QuotaCodec.key(entity)),
        "quota.delete",
        entity,
        QuotaLimits.NONE);
    LOG.info("quota of {} deleted", entity.text());
    return true;
  }

  private void write(Mutation change, String action, QuotaEntity entity, QuotaLimits after) {
    QuotaLimits before = quotas.getOrDefault(entity, QuotaLimits.NONE);
    store(
        WriteBatch.of(
            change, audit.record(action, entity.text(), describe(before), describe(after))),
        entity,
        after);
  }

  synchronized void store(WriteBatch batch, QuotaEntity entity, QuotaLimits after) {
    StoreWrites.atomic(
        storage,
        batch,
        () -> {
          Map<QuotaEntity, QuotaLimits> changed = new TreeMap<>(quotas);
          changed.compute(entity, (_, _) -> after.isEmpty() ? null : after);
          apply(changed);
        });
  }

  private void apply(Map<QuotaEntity, QuotaLimits> changed) {
    quotas = Collections.unmodifiableMap(changed);
    manager.configure(quotas);
  }

  static Map<String, Object> describe(QuotaLimits limits) {
    Map<String, Object> fields = new TreeMap<>();
    limits
        .values()
        .forEach((kind, value) ->
            fields.put(kind.label(), value == QuotaLimits.UNLIMITED ? "unlimited" : value));
    return fields;
  }

  private static void checkRange(QuotaKind kind, long value) {
    if (value != QuotaLimits.UNLIMITED && (value < 1 || value > QuotaLimits.MAX_VALUE)) {
      throw BrokerExceptions.invalidParameter(
          "a quota cannot be " + value + " " + kind.unit(),
          "Use 1 to %s, or unlimited (in JSON, -1). To stop a client, remove its permission."
              .formatted(QuotaLimits.MAX_VALUE));
    }
  }

  private void checkUser(QuotaEntity entity) {
    if (!authenticates) {
      throw BrokerExceptions.illegalOperation(
          "a quota of users would have no effect, because this server does not authenticate clients",
          "Set escrowmq.security.enabled=true, or set a quota of topics.");
    }
    if (!entity.isDefault() && !User.isValidName(entity.name())) {
      throw BrokerExceptions.invalidParameter(
          "invalid user name '" + entity.name() + "'", "Use " + User.NAME_RULE);
    }
  }

  private void checkTopic(QuotaEntity entity, QuotaLimits limits) {
    if (limits.values().containsKey(QuotaKind.CONNECTIONS)) {
      throw BrokerExceptions.invalidParameter(
          "a topic cannot have a quota of connections, because one connection serves many topics",
          "Limit the connections of the topic's users instead.");
    }
    if (entity.isDefault()) {
      return;
    }
    TopicNames.requireLegal("topic", entity.name());
    if (QuotaManager.isSystemTopic(topics, entity.name())) {
      throw BrokerExceptions.invalidParameter(
          "topic " + entity.name() + " belongs to the system and cannot have a quota",
          "Set the quota on the application's topic or user.");
    }
  }
}
