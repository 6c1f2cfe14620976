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
 * The topics of a broker as devices know them, for one protocol. Thread-safe. Stages fail with a
 * {@link BrokerException}.
 */
public final class DeviceTopics implements AutoCloseable {

  /** Most messages that a client is sent and has not acknowledged. */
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
   * Does nothing yet.
   *
   * @param place with the broker of devices behind it
   * @param mostStoredPerUser most sessions of a user that outlive their connections. Only one
   *     protocol of a broker can have such sessions and wills; the others say 0
   */
  public DeviceTopics(String protocol, DevicePlace place, TimeSource time, int mostStoredPerUser) {
    DeviceServices services = place.here().orElseThrow();
    this.world = World.of(services, time, protocol);
    this.hub = new Hub(world, mostStoredPerUser);
    this.vetting = new Vetting(world, place.cluster().filter(DeviceCluster::hasOtherBrokers));
    this.shown = mostStoredPerUser > 0 ? services.show(new ShownSessions(hub)) : () -> {};
    this.thread = Thread.ofPlatform().name(protocol + "-sessions").daemon().unstarted(hub::run);
  }

  /** Begins to serve; what is stored is read before the first session begins. Once. */
  public void start() {
    thread.start();
  }

  /** For how long a session can outlive its connection: its messages are not kept longer. */
  public long mostExpirySeconds() {
    return Math.clamp(world.services().log().retention().toSeconds(), 1, MOST_SECONDS);
  }

  /** What callers may do. */
  public PathRights rights() {
    return world.rights();
  }

  /**
   * Gives a connection its session, and takes that from another connection. Until {@link
   * Attachment#proceed} the client is sent nothing. Never blocks.
   */
  public CompletionStage<Attachment> attach(Hello hello, Link link) {
    return world
        .mailbox()
        .ask(answer -> {
          hub.requireReady();
          if (hello.will().isPresent()) {
            Peer peer = hello.peer();
            Publication will = hello.will().get().message();
            // What is wrong with it can be told now, and not when it is due.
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

  /** Stores a message of a client that has no session. Never blocks. */
  public CompletionStage<Boolean> publish(Peer peer, Publication message) {
    return world.publish(peer, 0, message, List.of());
  }

  /** The same once, however often it comes with this key. It is not retained. */
  public CompletionStage<SendServices.SentOnce> publishOnce(
      Peer peer, Publication message, SendServices.SendKey key) {
    return world.publishOnce(peer, message, key);
  }

  /**
   * The retained message of a path. Blocks.
   *
   * @throws BrokerException if it is no path, or the caller may not read it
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
   * Looks whether other brokers have got topics that devices read. Blocks; call it now and then.
   */
  public void watchCluster() {
    try {
      vetting.watch(hub.feeds.named());
    } catch (BrokerException e) {
      LOG.debug("Where the topics of devices are is asked again later: {}", e.describe());
    }
  }

  /** Adds gauges and counters, for metrics. Cheap. */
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
   * Writes where the sessions are, and ends. Those that have not left stay as after a crash, so
   * that their wills wait for them to come back. Idempotent.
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
          "Where the sessions of devices are was not written; some get messages again ({})",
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
