package io.escrowmq.broker.operating;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.BrokerFeature;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.GroupTable;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.RequestModes;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores each group's request mode for a topic (POP or pull) as rows of the table {@code
 * request-modes}. The key is {@code topic@group} in UTF-8. The value is one byte (1 for POP) and an
 * int32, the number of members with which a member shares its queues.
 */
public final class StoredRequestModes implements RequestModes, BrokerFeature {

  private static final Logger LOG = LoggerFactory.getLogger(StoredRequestModes.class);
  private static final String TABLE = "request-modes";
  private static final char SEPARATOR = '@';
  private static final byte POPS = 1;
  private static final byte PULLS = 0;

  private final Storage storage;
  private final TopicManager topics;
  private final GroupTable groups;
  private final StoredAuditLog audit;

  public StoredRequestModes(
      Storage storage, TopicManager topics, GroupTable groups, StoredAuditLog audit) {
    this.storage = storage;
    this.topics = topics;
    this.groups = groups;
    this.audit = audit;
  }

  @Override
  public Optional<Mode> find(String consumerGroup, String topic) {
    return BrokerExceptions.translate(() ->
        storage.tables().get(TABLE, key(consumerGroup, topic)).map(StoredRequestModes::decode));
  }

  @Override
  public List<Mode> all() {
    return BrokerExceptions.translate(() ->
        TableScan.all(storage.tables(), TABLE).stream().map(StoredRequestModes::decode).toList());
  }

  @Override
  public void set(Mode mode) {
    if (TopicNames.isRetry(mode.topic())) {
      throw new BrokerException(
          ErrorCode.NO_PERMISSION,
          "the retry topic " + mode.topic() + " can only be pulled; its request mode cannot be set",
          "Set the mode of the topic that the group subscribes to.");
    }
    topics.require(mode.topic());
    groups.ensure(mode.consumerGroup(), topics);

    Map<String, Object> before =
        find(mode.consumerGroup(), mode.topic())
            .map(StoredRequestModes::described)
            .orElse(Map.of());
    audit.writeWithRecord(
        putOf(mode), "group.request-mode", mode.consumerGroup(), before, described(mode));
    LOG.info(
        "request mode changed: group {} now {} topic {}",
        mode.consumerGroup(),
        mode.pops() ? "pops" : "pulls",
        mode.topic());
  }

  @Override
  public void onGroupDeleted(String group, boolean withOffsets) {
    for (Mode mode : all()) {
      if (mode.consumerGroup().equals(group)) {
        Mutation deletion = new Mutation.Delete(TABLE, key(group, mode.topic()));
        audit.writeWithRecord(deletion, "group.request-mode", group, described(mode), Map.of());
      }
    }
  }

  /** Returns the row of a mode. */
  public static Mutation.Put putOf(Mode mode) {
    return new Mutation.Put(TABLE, key(mode.consumerGroup(), mode.topic()), encode(mode));
  }

  static Map<String, Object> described(Mode mode) {
    return new TreeMap<>(
        Map.of("topic", mode.topic(), "pops", mode.pops(), "sharedQueues", mode.sharedQueues()));
  }

  private static Bytes key(String group, String topic) {
    return Bytes.utf8(topic + SEPARATOR + group);
  }

  static Mode decode(TableRow row) {
    String key = row.key().asUtf8();
    int at = key.indexOf(SEPARATOR);
    ByteBuffer value = ByteBuffer.wrap(row.value().toArray());
    return new Mode(
        key.substring(at + 1), key.substring(0, at), value.get() == POPS, value.getInt());
  }

  static Bytes encode(Mode mode) {
    ByteBuffer value = ByteBuffer.allocate(1 + Integer.BYTES);
    value.put(mode.pops() ? POPS : PULLS).putInt(mode.sharedQueues());
    return Bytes.wrap(value.array());
  }
}
