package io.escrowmq.device.topics;

import io.escrowmq.device.topics.clients.ClientIdentity;
import io.escrowmq.device.topics.clients.DeviceProblemTracker;
import io.escrowmq.device.topics.messages.DeviceMessage;
import io.escrowmq.device.topics.messages.DeviceMessageCodec;
import io.escrowmq.device.topics.messages.MessageClock;
import io.escrowmq.device.topics.messages.PublishProperties;
import io.escrowmq.device.topics.messages.SystemPaths;
import io.escrowmq.device.topics.rows.SessionStore;
import io.escrowmq.device.topics.rows.SessionWriter;
import io.escrowmq.device.topics.runtime.DeviceRandomness;
import io.escrowmq.device.topics.runtime.SessionSettings;
import io.escrowmq.device.topics.runtime.SessionTaskQueue;
import io.escrowmq.protocol.net.MetricValues;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.DeviceSend;
import io.escrowmq.spi.protocol.DeviceServices;
import io.escrowmq.spi.protocol.QuotaLimiter;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendServices;
import io.escrowmq.spi.protocol.access.PathRights;
import io.escrowmq.spi.protocol.devices.DeviceQuota;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.TimeSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;

/**
 * The dependencies that all session components share. The {@link SessionWriter}, the {@link
 * SessionStore} and the {@link ReadySessions} are confined to the session event loop.
 *
 * @param blocking starts a virtual thread for each task
 */
record SessionContext(
    DeviceServices services,
    PathRights rights,
    TimeSource time,
    DeviceRandomness random,
    SessionTaskQueue sessionTaskQueue,
    Executor blocking,
    SessionWriter sessionWriter,
    ReadySessions readySessions,
    DeviceProblemTracker deviceProblemTracker,
    SessionSettings settings,
    SessionStore sessionStore,
    FilterMemory filterMemory,
    MessageClock messageClock,
    ReceivedPacketIds receivedIds,
    MetricValues<Event> counters) {

  /** The events that are counted. */
  enum Event {
    MESSAGES_STORED_TOTAL,
    MESSAGES_DELIVERED_TOTAL,
    MESSAGES_EXPIRED_TOTAL,
    MESSAGES_TOO_LARGE_TOTAL,
    SESSIONS_EXPIRED_TOTAL,
    SESSIONS_TAKEN_OVER_TOTAL,
    WILLS_SENT_TOTAL,
    WILLS_REFUSED_TOTAL,
    CLIENT_EVENTS_DROPPED_TOTAL
  }

  static SessionContext of(
      DeviceServices services, TimeSource time, String protocol, SessionSettings settings) {
    SessionTaskQueue sessionTaskQueue = new SessionTaskQueue();
    ThreadFactory threads = Thread.ofVirtual().name(protocol + "-devices-", 0).factory();
    DeviceRandomness random = new DeviceRandomness();
    SessionWriter sessionWriter = new SessionWriter(services.rows(), sessionTaskQueue);
    return new SessionContext(
        services,
        new PathRights(services.broker()),
        time,
        random,
        sessionTaskQueue,
        task -> threads.newThread(task).start(),
        sessionWriter,
        new ReadySessions(),
        new DeviceProblemTracker(time),
        settings,
        new SessionStore(sessionWriter, random::number),
        new FilterMemory(new DeviceQuota(settings.filterMemory(), settings.filterMemoryPerUser())),
        new MessageClock(time, services.rows()),
        new ReceivedPacketIds(),
        new MetricValues<>(Event.class));
  }

  /**
   * Returns the time to store in a session row: the wall-clock time, or the store's latest time if
   * the wall clock was set back. The store measures the age of rows by its own time.
   */
  long storeTimeMs() {
    return Math.max(time.nowMs(), services.rows().reachedMs());
  }

  QuotaLimiter quotas() {
    return services.broker().quotaLimiter();
  }

  /** Returns the time of a monotonic clock. */
  long steadyMs() {
    return time.steadyMs();
  }

  /**
   * Stores a message atomically with row changes; the result is false if a precondition failed.
   * Thread-safe; never blocks.
   */
  CompletionStage<Boolean> publish(
      ClientIdentity clientIdentity, long publisher, DeviceMessage message, List<Mutation> rows) {
    return publish(clientIdentity, publisher, message, rows, services::publish);
  }

  /**
   * Stores a message through {@code target}, which may combine the message with others in one
   * write.
   */
  CompletionStage<Boolean> publish(
      ClientIdentity clientIdentity,
      long publisher,
      DeviceMessage message,
      List<Mutation> rows,
      DeviceServices.WriteBuffer target) {
    SendRequest request;
    try {
      request = requestOf(clientIdentity, publisher, message);
    } catch (BrokerException e) {
      return CompletableFuture.failedFuture(e);
    }
    boolean mayExpire = message.publishProperties().expirySeconds() != PublishProperties.NO_EXPIRY;
    return target
        .publish(
            clientIdentity.caller(), new DeviceSend(request, message.retain(), rows, mayExpire))
        .thenApply(stored -> {
          if (stored) {
            counters.count(Event.MESSAGES_STORED_TOTAL);
          }
          return stored;
        });
  }

  CompletionStage<SendServices.SentOnce> publishOnce(
      ClientIdentity clientIdentity, DeviceMessage message, SendServices.SendKey key) {
    return CompletableFuture.completedFuture(message)
        .thenCompose(it ->
            services.publishOnce(clientIdentity.caller(), requestOf(clientIdentity, 0, it), key))
        .thenApply(sent -> {
          if (sent instanceof SendServices.SentOnce.Stored stored && !stored.repeated()) {
            counters.count(Event.MESSAGES_STORED_TOTAL);
          }
          return sent;
        });
  }

  /**
   * Validates a client's message and builds its send request.
   *
   * @throws BrokerException if the message can never be stored
   */
  SendRequest requestOf(ClientIdentity clientIdentity, long publisher, DeviceMessage message) {
    SystemPaths.checkPublish(message.path());
    DeviceMessageCodec.Sender sender =
        new DeviceMessageCodec.Sender(
            publisher,
            clientIdentity.address(),
            clientIdentity.clientId(),
            clientIdentity.key().user());
    return DeviceMessageCodec.request(message, sender, messageClock.stamp(message), time.nowMs());
  }
}
