package io.escrowmq.device.topics;

import io.escrowmq.device.topics.messages.Publication;
import io.escrowmq.device.topics.messages.StoredForm;
import io.escrowmq.device.topics.rows.Journal;
import io.escrowmq.protocol.net.Counters;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.DeviceSend;
import io.escrowmq.spi.protocol.DeviceServices;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendServices;
import io.escrowmq.spi.protocol.access.PathRights;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.TimeSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;

/**
 * The dependencies that all session components share. The {@link Journal} and the {@link Agenda} are confined to the session event loop.
 * @param blocking starts a virtual thread for each task
 */
record World(
    DeviceServices services,
    PathRights rights,
    TimeSource time,
    DeviceRandomness random,
    Mailbox mailbox,
    Executor blocking,
    Journal journal,
    Agenda agenda,
    Troubles troubles,
    Counters<Event> counters) {

  /**
   * The events that are counted.
   */
  enum Event {
    MESSAGES_STORED,
    MESSAGES_DELIVERED,
    MESSAGES_EXPIRED,
    MESSAGES_TOO_LARGE,
    SESSIONS_EXPIRED,
    SESSIONS_TAKEN_OVER,
    WILLS_SENT,
    WILLS_REFUSED
  }

  static World of(DeviceServices services, TimeSource time, String protocol) {
    Mailbox mailbox = new Mailbox();
    ThreadFactory threads = Thread.ofVirtual().name(protocol + "-devices-", 0).factory();
    return new World(
        services,
        new PathRights(services.broker()),
        time,
        new DeviceRandomness(),
        mailbox,
        task -> threads.newThread(task).start(),
        new Journal(services.rows(), mailbox),
        new Agenda(),
        new Troubles(time),
        new Counters<>(Event.class));
  }

  /**
   * Returns the wall-clock time, but never less than the store's time, which determines the age of rows.
   */
  long storeMs() {
    return Math.max(time.nowMs(), services.rows().reachedMs());
  }

  /**
   * Returns the time of a monotonic clock.
   */
  long steadyMs() {
    return time.steadyMs();
  }

  /**
   * Stores a message atomically with row changes; the result is false if a precondition failed. Thread-safe; never blocks.
   */
  CompletionStage<Boolean> publish(
      Peer peer, long publisher, Publication message, List<Mutation> rows) {
    SendRequest request;
    try {
      request = StoredForm.request(message, publisher, peer.address(), time.nowMs());
    } catch (BrokerException e) {
      return CompletableFuture.failedFuture(e);
    }
    return services
        .publish(peer.caller(), new DeviceSend(request, message.retain(), rows))
        .thenApply(stored -> {
          if (stored) {
            counters.count(Event.MESSAGES_STORED);
          }
          return stored;
        });
  }

  CompletionStage<SendServices.SentOnce> publishOnce(
      Peer peer, Publication message, SendServices.SendKey key) {
    return CompletableFuture.completedFuture(message)
        .thenCompose(it ->
            services.publishOnce(
                peer.caller(), StoredForm.request(it, 0, peer.address(), time.nowMs()), key))
        .thenApply(sent -> {
          if (sent instanceof SendServices.SentOnce.Stored stored && !stored.repeated()) {
            counters.count(Event.MESSAGES_STORED);
          }
          return sent;
        });
  }
}
