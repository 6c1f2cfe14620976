package io.escrowmq.device.topics;

import io.escrowmq.device.topics.clients.ClientIdentity;
import io.escrowmq.device.topics.clients.ConnectRequest;
import io.escrowmq.device.topics.clients.DeviceConnection;
import io.escrowmq.device.topics.messages.DeviceMessage;
import io.escrowmq.device.topics.messages.DeviceMessageCodec;
import io.escrowmq.device.topics.messages.PublishedMessage;
import io.escrowmq.device.topics.runtime.SessionSettings;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.DevicePlace;
import io.escrowmq.spi.protocol.DeviceServices;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.QuotaLimiter;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendServices;
import io.escrowmq.spi.protocol.access.PathRights;
import io.escrowmq.spi.protocol.devices.DeviceTrouble;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The entry point through which a device protocol (MQTT or CoAP) uses the broker: attaches
 * connections to sessions, and publishes messages. Thread-safe. Stages fail with a {@link
 * BrokerException}.
 */
public final class DeviceTopics implements AutoCloseable {

  /** The maximum number of unacknowledged messages in flight to one client. */
  public static final int MAX_UNACKNOWLEDGED = 100;

  private static final Logger LOG = LoggerFactory.getLogger(DeviceTopics.class);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);
  private static final long MAX_EXPIRY_SECONDS = 0xFFFF_FFFEL;

  private final SessionContext sessionContext;
  private final SessionEventLoop sessionEventLoop;
  private final SubscriptionValidator subscriptionValidator;
  private final Thread thread;
  private final Registration adminRegistration;
  private final AtomicBoolean closed = new AtomicBoolean();

  /**
   * Creates the instance without starting it.
   *
   * @param place the location of the device broker, which must be on this server
   */
  public DeviceTopics(
      String protocol, DevicePlace place, TimeSource time, SessionSettings settings) {
    DeviceServices services = place.here().orElseThrow();
    this.sessionContext = SessionContext.of(services, time, protocol, settings);
    this.sessionEventLoop = new SessionEventLoop(sessionContext);
    this.subscriptionValidator = new SubscriptionValidator(sessionContext, place.cluster());
    this.adminRegistration =
        settings.maxStoredPerUser() > 0
            ? services.show(new SessionAdminView(sessionContext, sessionEventLoop))
            : () -> {};
    this.thread =
        Thread.ofPlatform().name(protocol + "-sessions").daemon().unstarted(sessionEventLoop::run);
  }

  /**
   * Starts the event loop, which reads the stored state before the first session begins. Call once.
   */
  public void start() {
    thread.start();
  }

  /** Returns the maximum session expiry, which is bounded by the message retention. */
  public long maxExpirySeconds() {
    return Math.clamp(
        sessionContext.services().log().retention().toSeconds(), 1, MAX_EXPIRY_SECONDS);
  }

  /** Returns the permission checks for paths. */
  public PathRights rights() {
    return sessionContext.rights();
  }

  /**
   * Returns the broker's services for a member of a consumer group. The caller must first check the
   * member's permissions with {@link PathRights#requireToShare}.
   */
  public BrokerServices forGroupMember(Caller member) {
    return sessionContext.services().forGroupMember(member);
  }

  /**
   * Attaches a connection to its session, taking the session over from any other connection.
   * Delivery to the client is paused until {@link SessionHandle#resumeDelivery}. Never blocks.
   */
  public CompletionStage<SessionHandle> attach(
      ConnectRequest request, DeviceConnection deviceConnection) {
    return sessionContext
        .sessionTaskQueue()
        .submit(future -> {
          sessionEventLoop.requireReady();
          if (request.will().isPresent()) {
            ClientIdentity clientIdentity = request.clientIdentity();
            DeviceMessage will = request.will().get().message();
            // Validates the will here, because an error cannot be reported to the client when the
            // will is due.
            SendRequest _ = sessionContext.requestOf(clientIdentity, 0, will);
            sessionContext.rights().requireToPublish(clientIdentity.caller(), will.path());
          }
          sessionEventLoop.sessionLifecycle.attach(
              request,
              deviceConnection,
              (session, resumed) ->
                  new SessionHandle(sessionEventLoop, session, subscriptionValidator, resumed),
              future);
        });
  }

  /** Stores a message from a client without a session. Never blocks. */
  public CompletionStage<Boolean> publish(ClientIdentity clientIdentity, DeviceMessage message) {
    return throttled(
        clientIdentity,
        message,
        () -> sessionContext.publish(clientIdentity, 0, message, List.of()));
  }

  private <T> CompletionStage<T> throttled(
      ClientIdentity sender, DeviceMessage message, Supplier<CompletionStage<T>> publish) {
    return sessionContext
        .quotas()
        .send(
            sender.caller().userName(),
            DevicePaths.topicOf(message.path()),
            message.sizeBytes(),
            publish);
  }

  /** Returns the broker's quotas. */
  public QuotaLimiter quotas() {
    return sessionContext.quotas();
  }

  /**
   * Starts to write the messages that {@link SessionHandle#publishBuffered} has buffered to the
   * store. Never blocks.
   */
  public void flush() {
    sessionContext.services().writeBuffer().flush();
  }

  /**
   * Stores a message from a client without a session, at most once per key. The message is not
   * retained.
   */
  public CompletionStage<SendServices.SentOnce> publishOnce(
      ClientIdentity clientIdentity, DeviceMessage message, SendServices.SendKey key) {
    return throttled(
        clientIdentity, message, () -> sessionContext.publishOnce(clientIdentity, message, key));
  }

  /**
   * Returns the retained message of a path. Blocks.
   *
   * @throws BrokerException if the path is invalid or the caller may not read it
   */
  public Optional<DeviceMessage> retained(Caller caller, String path) {
    DevicePaths.checkPath(path);
    sessionContext.rights().requireToSubscribe(caller, path);
    String topic = DevicePaths.topicOf(path);
    if (!sessionContext.services().isReadable(topic)) {
      throw new BrokerException(
          ErrorCode.NO_PERMISSION,
          "topic " + topic + " is not readable",
          "Enable the topic's read permission.");
    }
    return sessionContext
        .services()
        .retained()
        .find(path)
        .map(it -> DeviceMessageCodec.of(it, path))
        .filter(it -> !isExpired(it))
        .map(PublishedMessage::deviceMessage);
  }

  /**
   * Checks whether topics that devices subscribe to have also been created on other brokers.
   * Blocks; call periodically.
   */
  public void watchCluster() {
    try {
      subscriptionValidator.watch(sessionEventLoop.topicFeedRegistry.namedTopics());
    } catch (BrokerException e) {
      LOG.debug("Could not look up the brokers of device topics; retrying later: {}", e.describe());
    }
  }

  /** Returns whether the expiry interval of a message has passed. May block. */
  public boolean isExpired(PublishedMessage message) {
    return sessionContext.messageClock().isExpired(message);
  }

  /** Returns the number of published messages that were stored since the start. */
  public long storedMessages() {
    return sessionContext.counters().value(SessionContext.Event.MESSAGES_STORED_TOTAL);
  }

  /** Adds the gauges and counters of the device sessions to the map. Does not read the store. */
  public void addTo(Map<String, Long> statistics) {
    statistics.put(
        "sessions-connected", sessionEventLoop.sessionLifecycle.sessionRegistry.connected());
    statistics.put("sessions-stored", sessionEventLoop.sessionLifecycle.sessionRegistry.stored());
    statistics.put("messages-missed-total", sessionContext.deviceProblemTracker().missedMessages());
    statistics.put(
        "shared-client-ids",
        sessionContext.deviceProblemTracker().count(DeviceTrouble.Kind.CLIENT_ID_SHARED));
    statistics.put(
        "topics-elsewhere",
        sessionContext.deviceProblemTracker().count(DeviceTrouble.Kind.TOPIC_ELSEWHERE));
    statistics.put("filter-bytes", sessionContext.filterMemory().quota().used());
    statistics.putAll(sessionContext.counters().statistics(SessionContext.Event.values()));
  }

  /**
   * Persists the session offsets and stops the event loop. Idempotent.
   *
   * <p>Sessions that are still connected stay stored as connected, as after a crash. The next
   * server therefore delays their will messages, so that the clients can reconnect first.
   */
  @Override
  public void close() {
    if (closed.getAndSet(true)) {
      return;
    }
    adminRegistration.close();
    flush();
    if (!thread.isAlive()) {
      return;
    }
    try {
      boolean _ =
          sessionContext
              .sessionTaskQueue()
              .submit(sessionEventLoop::save)
              .get(CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      LOG.warn(
          "Could not persist the offsets of device sessions; some devices will receive"
              + " duplicates ({})",
          e.toString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    sessionEventLoop.stop();
    try {
      boolean _ = thread.join(CLOSE_TIMEOUT);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
