package io.escrowmq.broker.devices;

import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.devices.DeviceRows;
import io.escrowmq.spi.protocol.devices.RetainedMessages;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Tables;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores retained messages as table rows ({@code docs/formats/devices.md}). The paths have a
 * separate table, so that a scan reads no message bodies. Thread-safe.
 */
final class RetainedMessageStore implements RetainedMessages {

  private static final Logger LOG = LoggerFactory.getLogger(RetainedMessageStore.class);
  private static final String PATHS = DeviceRows.PREFIX + "retained-paths";
  private static final String MESSAGES = DeviceRows.PREFIX + "retained";
  private static final Bytes FORMAT = Bytes.of((byte) 1);
  private static final int PAGE_SIZE = 1_000;

  private final Tables tables;
  private final Executor workers;

  /**
   * The paths that have a retained message. Used only to enforce the limit on their number, which
   * may be exceeded by in-flight writes and while this set is loading.
   */
  private final Set<String> knownPaths = ConcurrentHashMap.newKeySet();

  private final AtomicBoolean loading = new AtomicBoolean();

  RetainedMessageStore(Tables tables, Executor workers) {
    this.tables = tables;
    this.workers = workers;
  }

  /** Returns the mutations that make the message the path's retained message. Does not block. */
  List<Mutation> put(String path, Message message) {
    if (!loading.getAndSet(true)) {
      workers.execute(this::load);
    }
    if (message.bodyLength() > MAX_BODY_BYTES) {
      throw new BrokerException(
          ErrorCode.MESSAGE_ILLEGAL,
          "the retained message has "
              + message.bodyLength()
              + " bytes; the limit is "
              + MAX_BODY_BYTES,
          "Send the message without retaining it, or retain a reference to the data.");
    }
    if (knownPaths.size() >= MAX_PATHS && !knownPaths.contains(path)) {
      throw new BrokerException(
          ErrorCode.ILLEGAL_OPERATION,
          MAX_PATHS + " paths have a retained message, which is the limit",
          "Delete some retained messages by sending a retained message with an empty body"
              + " to their paths.");
    }
    byte[] value = new byte[message.size()];
    message.bytes().get(value);
    Bytes key = Bytes.utf8(path);
    return List.of(
        new Mutation.Put(PATHS, key, FORMAT), new Mutation.Put(MESSAGES, key, Bytes.wrap(value)));
  }

  static List<Mutation> delete(String path) {
    Bytes key = Bytes.utf8(path);
    return List.of(new Mutation.Delete(PATHS, key), new Mutation.Delete(MESSAGES, key));
  }

  void written(String path, boolean kept) {
    if (kept) {
      knownPaths.add(path);
    } else {
      knownPaths.remove(path);
    }
  }

  private void load() {
    try {
      List<String> page = paths("", "", PAGE_SIZE);
      while (!page.isEmpty()) {
        knownPaths.addAll(page);
        page = paths("", page.getLast(), PAGE_SIZE);
      }
    } catch (RuntimeException e) {
      loading.set(false);
      BrokerExceptions.logRetry(LOG, "counting retained messages", e);
    }
  }

  @Override
  public List<String> paths(String prefix, String after, int limit) {
    Optional<Bytes> last = Optional.of(after).filter(it -> !it.isEmpty()).map(Bytes::utf8);
    return BrokerExceptions.translate(() -> tables.scan(PATHS, Bytes.utf8(prefix), last, limit))
        .stream()
        .map(row -> row.key().asUtf8())
        .toList();
  }

  @Override
  public Optional<Message> find(String path) {
    return BrokerExceptions.translate(() -> tables.get(MESSAGES, Bytes.utf8(path)))
        .map(row -> Message.wrap(ByteBuffer.wrap(row.value().toArray())));
  }
}
