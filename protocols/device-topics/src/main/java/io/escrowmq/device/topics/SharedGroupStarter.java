package io.escrowmq.device.topics;

import io.escrowmq.device.topics.messages.TopicFilter;
import io.escrowmq.device.topics.rows.DeviceTable;
import io.escrowmq.device.topics.runtime.BrokerFailures;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.DeviceServices;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the consumer group of a new shared subscription begin at the end of its topics. If none of
 * the topics exists yet, the group cannot have offsets. A table row then records that the group has
 * begun, so that a member that subscribes later does not skip the messages that arrived meanwhile.
 * Thread-safe.
 */
record SharedGroupStarter(SessionContext sessionContext) {
  private static final Logger LOG = LoggerFactory.getLogger(SharedGroupStarter.class);
  private static final int MAX_ROWS = 1_000;
  private static final Bytes STARTED = Bytes.of((byte) 1);

  /**
   * Starts the filter's group at the end of its topics, unless the group exists or shared
   * subscriptions are configured to begin at the oldest message. Blocks.
   */
  void start(TopicFilter filter) {
    if (sessionContext.settings().sharedFromOldest() || hasRow(filter)) {
      return;
    }
    DeviceServices services = sessionContext.services();
    List<String> topics =
        DevicePaths.startsWithWildcard(filter.paths())
            ? SharedSubscription.topicsOfWildcard(services.log())
            : List.of(DevicePaths.topicOf(filter.paths()));
    if (!services.groups().startAtEnd(filter.group(), topics)) {
      requireRoomForRow();
      write(new Mutation.Put(DeviceTable.SHARES.table(), keyOf(filter), STARTED));
    }
  }

  private void requireRoomForRow() {
    if (sessionContext
            .services()
            .rows()
            .scan(DeviceTable.SHARES.table(), Bytes.EMPTY, Optional.empty(), MAX_ROWS)
            .size()
        == MAX_ROWS) {
      throw new BrokerException(
          ErrorCode.ILLEGAL_OPERATION,
          "the topic does not exist, and "
              + MAX_ROWS
              + " shared subscriptions already wait for their topics",
          "Create the topic with ./mq topic create, and subscribe again.");
    }
  }

  /**
   * Deletes the row that marks the group as started. The group has consumed, so its offsets show
   * that it exists. If an operator later deletes the group, no stale row keeps the next
   * subscription from starting at the end. Never blocks.
   */
  void onConsumed(TopicFilter filter) {
    var _ =
        CompletableFuture.runAsync(
                () -> {
                  if (hasRow(filter)) {
                    write(new Mutation.Delete(DeviceTable.SHARES.table(), keyOf(filter)));
                  }
                },
                sessionContext.blocking())
            .exceptionally(failure -> {
              LOG.debug(
                  "The row of group {} is deleted when its next member consumes",
                  filter.group(),
                  failure);
              return null;
            });
  }

  private boolean hasRow(TopicFilter filter) {
    return sessionContext
        .services()
        .rows()
        .get(DeviceTable.SHARES.table(), keyOf(filter))
        .isPresent();
  }

  private void write(Mutation change) {
    try {
      var _ = sessionContext.services().rows().write(List.of(change)).toCompletableFuture().join();
    } catch (CompletionException e) {
      throw BrokerFailures.of(e);
    }
  }

  private static Bytes keyOf(TopicFilter filter) {
    return Bytes.utf8(filter.text());
  }
}
