package io.escrowmq.device.topics;

import io.escrowmq.device.topics.messages.Filter;
import io.escrowmq.device.topics.messages.Outgoing;
import io.escrowmq.device.topics.messages.Published;
import io.escrowmq.device.topics.messages.StoredForm;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.PopAnswer;
import io.escrowmq.spi.protocol.PopLease;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.protocol.PopServices;
import io.escrowmq.spi.protocol.QueueStride;
import io.escrowmq.spi.protocol.ServerPush;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.protocol.access.PathRights;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.storage.Message;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Consumes for a session as a member of a consumer group. Messages are fetched only while the session has room, and unacknowledged messages return to the group when the session's connection ends. Confined to the session event loop.
 */
final class SharedFeed {

  private static final Logger LOG = LoggerFactory.getLogger(SharedFeed.class);
  private static final int MOST_AT_ONCE = 32;

  /**
   * The maximum size of the messages buffered from one POP response; for further messages only the position is kept.
   */
  private static final int MOST_KEPT_BYTES = 16 << 10;

  private static final long LEASE_MS = 60_000;
  private static final long WAIT_MS = 20_000;
  private static final long PAUSE_MS = 500;

  private final Subscribed subscribed;
  private final World world;
  private final Deliveries deliveries;
  private final PopServices popping;
  private final Member member;
  private final Deque<Leased> waiting = new ArrayDeque<>();
  private final Set<Delivery> unfinished = new LinkedHashSet<>();
  private final List<Delivery> finished = new ArrayList<>();
  private boolean asking;
  private boolean refused;

  /**
   * A leased message that waits until the client has room.
   * @param message null if the message is to be read again at delivery, so that a stalled client does not pin memory
   */
  private record Leased(@Nullable Message message, String path, long position, Delivery delivery) {}

  /**
   * Represents the session to the broker as a client connection.
   */
  private record Member(
      Peer peer, String group, String paths, PathRights rights, AtomicBoolean open)
      implements ClientConnection {

    @Override
    public String id() {
      return "device-" + peer.clientId();
    }

    @Override
    public InetSocketAddress remoteAddress() {
      return peer.address();
    }

    @Override
    public String clientDescription() {
      return "device";
    }

    /**
     * Also returns false once the user has lost the permission, so that a pending long poll ends without messages.
     */
    @Override
    public boolean isOpen() {
      return open.get() && mayShare();
    }

    boolean mayShare() {
      return rights.mayShare(peer.caller(), paths, group);
    }

    @Override
    public boolean push(ServerPush push) {
      return false;
    }

    @Override
    public Optional<Caller> caller() {
      return peer.caller().user().map(_ -> peer.caller());
    }
  }

  SharedFeed(Subscribed subscribed, World world, Deliveries deliveries) {
    Peer peer = subscribed.session.identity.peer();
    this.subscribed = subscribed;
    this.world = world;
    this.deliveries = deliveries;
    this.popping = world.services().broker().as(peer.caller()).consuming().popping();
    Filter filter = subscribed.filter;
    this.member =
        new Member(peer, filter.group(), filter.paths(), world.rights(), new AtomicBoolean(true));
  }

  /**
   * Delivers and fetches as far as the session has room. Returns false once the subscription is closed and has no unacknowledged messages.
   */
  boolean pump() {
    Session session = subscribed.session;
    while (!waiting.isEmpty() && session.hasRoom() && deliveries.isKnown(session)) {
      deliver(waiting.removeFirst());
    }
    settle(List.of());
    if (member.open().get() && !asking && waiting.isEmpty() && session.hasRoom()) {
      ask(Math.min(MOST_AT_ONCE, session.identity.window() - session.flights.underWay()));
    }
    return member.open().get() || !unfinished.isEmpty();
  }

  private void deliver(Leased leased) {
    Session session = subscribed.session;
    Filter filter = subscribed.filter;
    Delivery delivery = leased.delivery();
    String path = leased.path();
    if (!deliveries.mayRead(session, path)
        || !member.mayShare()
        || !world.services().isReadable(DevicePaths.topicOf(path))) {
      // The permission has just been revoked. Skipping the message would lose it for the members
      // that may read it.
      settle(List.of(delivery));
      return;
    }
    unfinished.add(delivery);
    Runnable done =
        () -> {
          unfinished.remove(delivery);
          finished.add(delivery);
        };
    Published message =
        Optional.ofNullable(leased.message())
            .or(() -> stored(leased.position()))
            .map(it -> StoredForm.of(it, path))
            .orElse(null);
    if (message == null || deliveries.isExpired(message)) {
      done.run();
      return;
    }
    Outgoing outgoing =
        deliveries.outgoing(
            session,
            message,
            Math.min(filter.qos(), message.publication().qos()),
            filter.retainAsPublished() && message.publication().retain(),
            filter.id() == 0 ? List.of() : List.of(filter.id()));
    if (!deliveries.send(session, outgoing, null, done)) {
      // The message is redelivered when its lease expires, and becomes a dead letter if no member
      // accepts it.
      unfinished.remove(delivery);
    }
  }

  /**
   * Reads the message at a position. Blocks.
   */
  private Optional<Message> stored(long position) {
    return world.services().broker().as(member.peer().caller()).offsets().at(position);
  }

  private void ask(int most) {
    asking = true;
    Filter filter = subscribed.filter;
    String topic = DevicePaths.topicOf(filter.paths());
    Optional<Subscription> narrower =
        filter.isWholeTopic()
            ? Optional.empty()
            : Optional.of(new Subscription(topic, DevicePaths.FILTER_TYPE, filter.paths(), 0));
    PopRequest request =
        new PopRequest(
            member,
            member.group(),
            topic,
            PopRequest.ANY_QUEUE,
            QueueStride.ALL,
            most,
            LEASE_MS,
            WAIT_MS,
            false,
            narrower,
            false,
            "");
    var _ =
        CompletableFuture.supplyAsync(() -> pop(request), world.blocking())
            .thenCompose(answer -> answer.thenApply(SharedFeed::leased))
            .whenCompleteAsync(this::answered, world.mailbox());
  }

  /**
   * Checks the permission before the POP: messages that a member leases but may not read use up attempts and become dead letters. Blocks.
   */
  private CompletionStage<PopAnswer> pop(PopRequest request) {
    world.rights().requireToShare(member.peer().caller(), member.paths(), member.group());
    return popping.pop(request);
  }

  private static List<Leased> leased(PopAnswer answer) {
    try (answer) {
      if (answer.status() == PopAnswer.Status.TOO_MANY_WAITING) {
        throw Refusals.notServing("too many consumers are waiting for messages");
      }
      PopLease lease = answer.lease();
      List<Leased> all = new ArrayList<>();
      long bytes = 0;
      for (Message it : answer.messages()) {
        bytes += it.size();
        Delivery delivery = Delivery.of(it, lease);
        all.add(
            new Leased(
                bytes <= MOST_KEPT_BYTES ? it.copy() : null,
                DevicePaths.pathOf(it).orElseThrow(),
                it.position(),
                delivery));
      }
      return all;
    }
  }

  private void answered(List<Leased> messages, @Nullable Throwable failure) {
    if (failure == null) {
      refused = false;
      waiting.addAll(messages);
      askAgain();
      return;
    }
    BrokerException refusal = Refusals.of(failure);
    boolean forbidden = refusal.code() == ErrorCode.NO_PERMISSION;
    if (forbidden && !refused) {
      refused = true;
      LOG.info(
          "Client {} currently receives no messages of group {}: {}",
          subscribed.session.identity.key(),
          member.group(),
          refusal.describe());
    }
    if (forbidden || !Refusals.isFinal(refusal) || refusal.code() == ErrorCode.TOPIC_NOT_FOUND) {
      CompletableFuture.delayedExecutor(PAUSE_MS, TimeUnit.MILLISECONDS, world.mailbox())
          .execute(this::askAgain);
    } else if (member.open().get()) {
      subscribed.session.dismiss(Link.Ending.FAILED, refusal.describe());
    }
  }

  private void askAgain() {
    asking = false;
    if (member.open().get()) {
      subscribed.session.wake();
    } else {
      close(false);
    }
  }

  /**
   * Stops fetching, and returns the undelivered messages to the group.
   * @param gone whether to return the delivered but unacknowledged messages too
   */
  void close(boolean gone) {
    member.open().set(false);
    List<Delivery> back = new ArrayList<>(waiting.stream().map(Leased::delivery).toList());
    waiting.clear();
    if (gone) {
      back.addAll(unfinished);
      unfinished.clear();
    }
    settle(back);
  }

  /**
   * Acknowledges the finished messages and returns the given ones to the group. If that fails, the messages are redelivered when their leases expire.
   */
  private void settle(List<Delivery> back) {
    if (finished.isEmpty() && back.isEmpty()) {
      return;
    }
    List<Delivery> done = List.copyOf(finished);
    finished.clear();
    world
        .blocking()
        .execute(() -> {
          try {
            if (!back.isEmpty()) {
              var _ = world.services().giveBack(member.group(), back).toCompletableFuture().join();
            }
            if (!done.isEmpty()) {
              var _ = popping.ack(member.group(), done).toCompletableFuture().join();
            }
          } catch (RuntimeException e) {
            LOG.debug(
                "Messages of group {} will be redelivered: {}", member.group(), Refusals.of(e).describe());
          }
        });
  }
}
