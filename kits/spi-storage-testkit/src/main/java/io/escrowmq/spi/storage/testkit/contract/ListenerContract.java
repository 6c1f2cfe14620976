package io.escrowmq.spi.storage.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Registration;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/**
 * Verifies that listeners are notified of every append once it is readable, until their
 * registration is closed.
 */
public abstract class ListenerContract extends StorageContract {

  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  @Test
  void listenersHearOfAppendsAndReleases() {
    RecordingListener recordingListener = new RecordingListener();
    try (Registration _ = storage().log().onAppend(recordingListener::appended)) {
      if (!pushes()) {
        append(ORDERS, "a");
        assertThat(recordingListener.max).as("an engine without push notifications").isEmpty();
        return;
      }
      append(ORDERS, "a");
      recordingListener.awaitMax(ORDERS, 1);
      append(ORDERS, "b");
      append(PAYMENTS, "c");
      recordingListener.awaitMax(ORDERS, 2);
      recordingListener.awaitMax(PAYMENTS, 1);
      hold(id(1), ORDERS_1, "d");
      apply(new Mutation.Release(id(1)));
      recordingListener.awaitMax(ORDERS_1, 1);
    }
  }

  @Test
  void whatIsHeardIsReadable() {
    assumeTrue(pushes(), "the engine does not push notifications");
    RecordingListener recordingListener = new RecordingListener();
    try (Registration _ = storage().log().onAppend(recordingListener::appended)) {
      ParallelTasks.of(
          2,
          thread -> {
            for (int i = 0; i < 200; i++) {
              if (thread == 0) {
                append(ORDERS, "m" + i);
              } else {
                long max = recordingListener.max.getOrDefault(ORDERS, 0L);
                assertThat(bounds(ORDERS).max()).isGreaterThanOrEqualTo(max);
              }
            }
          });
      recordingListener.awaitMax(ORDERS, 200);
      assertThat(recordingListener.max.get(ORDERS)).isEqualTo(200);
    }
  }

  @Test
  void holdsAndRejectedBatchesAreSilent() {
    assumeTrue(pushes(), "the engine does not push notifications");
    RecordingListener recordingListener = new RecordingListener();
    try (Registration _ = storage().log().onAppend(recordingListener::appended)) {
      hold(id(1), ORDERS, "silent");
      apply(new Mutation.Discard(id(1)));
      write(appendOf(ORDERS, "rejected"), new Mutation.RequireHeld(id(1)));
      append(PAYMENTS, "loud");
      recordingListener.awaitMax(PAYMENTS, 1);
      assertThat(recordingListener.max).containsOnlyKeys(PAYMENTS);
    }
  }

  @Test
  void aClosedRegistrationIsSilent() {
    assumeTrue(pushes(), "the engine does not push notifications");
    RecordingListener stays = new RecordingListener();
    RecordingListener leaves = new RecordingListener();
    try (Registration _ = storage().log().onAppend(stays::appended)) {
      Registration leaving = storage().log().onAppend(leaves::appended);
      append(ORDERS, "a");
      leaves.awaitMax(ORDERS, 1);
      stays.awaitMax(ORDERS, 1);
      leaving.close();
      leaving.close();
      append(ORDERS, "b");
      stays.awaitMax(ORDERS, 2);
      append(ORDERS, "c");
      stays.awaitMax(ORDERS, 3);
      assertThat(leaves.max).containsExactly(Map.entry(ORDERS, 1L));
    }
  }

  private boolean pushes() {
    return storage().capabilities().contains(Capability.PUSH_NOTIFICATIONS);
  }

  private static final class RecordingListener {
    private final Map<QueueId, Long> max = new ConcurrentHashMap<>();

    void appended(QueueId queue, long maxOffset) {
      max.merge(queue, maxOffset, Math::max);
    }

    void awaitMax(QueueId queue, long offset) {
      Awaitility.await()
          .atMost(TIMEOUT)
          .pollInterval(Duration.ofMillis(2))
          .until(() -> max.getOrDefault(queue, 0L) >= offset);
    }
  }
}
