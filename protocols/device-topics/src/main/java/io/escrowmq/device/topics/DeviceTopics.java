package io.escrowmq.device.topics;

import io.escrowmq.device.topics.messages.Publication;
import io.escrowmq.device.topics.messages.Published;
import io.escrowmq.device.topics.messages.StoredForm;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.DevicePlace;
import io.escrowmq.spi.protocol.DeviceServices;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendServices;
import io.escrowmq.spi.protocol.access.PathRights;
import io.escrowmq.spi.protocol.devices.DeviceCluster;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives one device protocol access to the topics of a broker. Thread-safe. Stages fail with a {@link BrokerException}.
 */
public final class DeviceTopics implements AutoCloseable {

  /**
   * The maximum number of unacknowledged messages in flight to one client.
   */
  public static final int MOST_UNACKNOWLEDGED = 100;

  private static final Logger LOG = LoggerFactory.getLogger(DeviceTopics.class);
  private static final Duration LAST_WRITE = Duration.ofSeconds(2);
  private static final long MOST_SECONDS = 0xFFFF_FFFEL;

  private final World world;
  private final Hub hub;
  private final Vetting vetting;
  private final Thread thread;
  private final Registration shown;
  private final AtomicBoolean closed = new AtomicBoolean();

  /**
   * Creates the instance without starting it.
   * @param place must have a local device broker
   * @param mostStoredPerUser the maximum number of persistent sessions per user. Only one protocol of a broker can have persistent sessions and wills; the others pass 0
   */
  public DeviceTopics(String protocol, DevicePlace place, TimeSource time, int mostStoredPerUser) {
    DeviceServices services = place.here().orElseThrow();
    this.world = World.of(services, time, protocol);
    this.hub = new Hub(world, mostStoredPerUser);
    this.vetting = new Vetting(world, place.cluster().filter(DeviceCluster::hasOtherBrokers));
    this.shown = mostStoredPerUser > 0 ? services.show(new ShownSessions(hub)) : () -> {};
    this.thread = Thread.ofPlatform().name(protocol + "-sessions").daemon().unstarted(hub::run);
  }

  /**
   * Starts the event loop, which reads the stored state before the first session begins. Call once.
   */
  public void start() {
    thread.start();
  }

  /**
   * Returns the maximum session expiry, which is bounded by the message retention.
   */
  public long mostExpirySeconds() {
    return Math.clamp(world.services().log().retention().toSeconds(), 1, MOST_SECONDS);
  }

  /**
   * Returns the permission checks for paths.
   */
  public PathRights rights() {
    return world.rights();
  }

  /**
   * Attaches a connection to its session, taking the session over from any other connection. Delivery to the client is paused until {@link Attachment#proceed}. Never blocks.
   */
  public CompletionStage<Attachment> attach(Hello hello, Link link) {
    return world
        .mailbox()
        .ask(answer -> {
          hub.requireReady();
          if (hello.will().isPresent()) {
            Peer peer = hello.peer();
            Publication will = hello.will().get().message();
            // Validates the will here, because an error cannot be reported to the client when the
            // will is due.
            SendRequest _ = StoredForm.request(will, 0, peer.address(), 0);
            world.rights().requireToPublish(peer.caller(), will.path());
          }
          hub.sessions.attach(
              hello,
              link,
              (session, resumed) -> new Attachment(hub, session, vetting, resumed),
              answer);
        });
  }

  /**
   * Stores a message from a client without a session. Never blocks.
   */
  public CompletionStage<Boolean> publish(Peer peer, Publication message) {
    return world.publish(peer, 0, message, List.of());
  }

  /**
   * Stores a message from a client without a session, at most once per key. The message is not retained.
   */
  public CompletionStage<SendServices.SentOnce> publishOnce(
      Peer peer, Publication message, SendServices.SendKey key) {
    return world.publishOnce(peer, message, key);
  }

  /**
   * Returns the retained message of a path. Blocks.
   * @throws BrokerException if the path is invalid or the caller may not read it
   */
  public Optional<Publication> retained(Caller caller, String path) {
    DevicePaths.checkPath(path);
    world.rights().requireToSubscribe(caller, path);
    String topic = DevicePaths.topicOf(path);
    if (!world.services().isReadable(topic)) {
      throw new BrokerException(
          ErrorCode.NO_PERMISSION,
          "topic " + topic + " may not be read",
          "Give it the read permission.");
    }
    return world
        .services()
        .retained()
        .find(path)
        .map(it -> StoredForm.of(it, path))
        .filter(it -> !it.isExpired(world.time().nowMs()))
        .map(Published::publication);
  }

  /**
   * Checks whether other brokers have acquired topics that devices subscribe to. Blocks; call periodically.
   */
  public void watchCluster() {
    try {
      vetting.watch(hub.feeds.named());
    } catch (BrokerException e) {
      LOG.debug("Could not look up the brokers of device topics; retrying later: {}", e.describe());
    }
  }

  /**
   * Adds the gauges and counters for metrics. Cheap.
   */
  public void addTo(Map<String, Long> statistics) {
    statistics.put("sessions-connected", hub.sessions.directory.connected());
    statistics.put("sessions-stored", hub.sessions.directory.stored());
    statistics.put("messages-missed-total", world.troubles().missedMessages());
    statistics.put(
        "shared-client-ids", world.troubles().count(DeviceTrouble.Kind.CLIENT_ID_SHARED));
    statistics.put("topics-elsewhere", world.troubles().count(DeviceTrouble.Kind.TOPIC_ELSEWHERE));
    world.counters().addTo(statistics);
  }

  /**
   * Persists the session offsets and stops the event loop. Sessions that are still connected are left as after a crash, so their wills are delayed to let the clients reconnect. Idempotent.
   */
  @Override
  public void close() {
    if (closed.getAndSet(true)) {
      return;
    }
    shown.close();
    if (!thread.isAlive()) {
      return;
    }
    try {
      boolean _ = world.mailbox().ask(hub::save).get(LAST_WRITE.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      LOG.warn(
          "Could not persist the offsets of device sessions; some devices will receive" + " duplicates ({})",
          e.toString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    hub.stop();
    try {
      boolean _ = thread.join(LAST_WRITE);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
