package io.escrowmq.device.topics;

import io.escrowmq.device.topics.clients.ClientIdentity;
import io.escrowmq.device.topics.clients.DeviceConnection;
import io.escrowmq.device.topics.messages.DeviceMessageCodec;
import io.escrowmq.device.topics.messages.OutboundPublish;
import io.escrowmq.device.topics.messages.PublishedMessage;
import io.escrowmq.device.topics.messages.TopicFilter;
import io.escrowmq.device.topics.runtime.BrokerFailures;
import io.escrowmq.protocol.net.PollingConsumer;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.OffsetServices;
import io.escrowmq.spi.protocol.PopAnswer;
import io.escrowmq.spi.protocol.PopLease;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.protocol.PopServices;
import io.escrowmq.spi.protocol.QueueStride;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.storage.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Consumes one topic for a session as a member of a consumer group. Messages are fetched only while
 * the session has room, and unacknowledged messages return to the group when the session's
 * connection ends. Confined to the session event loop.
 */
final class GroupConsumer {

  private static final Logger LOG = LoggerFactory.getLogger(GroupConsumer.class);
  private static final int MAX_POP_MESSAGES = 32;

  /**
   * The maximum size of the messages from one POP response that are kept in memory. For the
   * messages beyond this size, only the store position is kept, and the message is read again at
   * delivery.
   */
  private static final int MAX_BUFFERED_BYTES = 16 << 10;

  private static final long POLL_TIMEOUT_MS = 20_000;
  private static final long RETRY_BACKOFF_MS = 500;

  private final ActiveSubscription activeSubscription;
  private final SessionContext sessionContext;
  private final SessionDispatcher sessionDispatcher;
  private final PopServices popServices;
  private final String paths;
  private final PollingConsumer member;
  private final GroupLeases leases;
  private boolean fetching;
  private boolean refused;
  private boolean started;
  private volatile boolean open = true;

  /**
   * Creates the consumer without fetching.
   *
   * @param paths the subscription's filter, with one topic as its first level
   */
  GroupConsumer(
      ActiveSubscription subscription,
      String paths,
      SessionContext sessionContext,
      SessionDispatcher sessionDispatcher) {
    ClientIdentity clientIdentity = subscription.session.identity.clientIdentity();
    this.activeSubscription = subscription;
    this.sessionContext = sessionContext;
    this.sessionDispatcher = sessionDispatcher;
    this.popServices =
        sessionContext.services().forGroupMember(clientIdentity.caller()).consuming().popping();
    this.paths = paths;
    Caller caller = clientIdentity.caller();
    // The member also counts as disconnected once the user has lost the permission, so that a
    // pending long poll ends without messages.
    this.member =
        new PollingConsumer(
            "device-" + clientIdentity.clientId(),
            clientIdentity.address(),
            "device",
            caller.user().map(_ -> caller),
            () -> open && mayShare());
    this.leases =
        new GroupLeases(
            subscription.session, sessionContext, popServices, subscription.filter.group());
  }

  private Caller caller() {
    return activeSubscription.session.identity.clientIdentity().caller();
  }

  private boolean mayShare() {
    return sessionContext.rights().mayShare(caller(), paths, leases.group());
  }

  /**
   * Delivers and fetches messages while the session has room. Returns false once the subscription
   * is closed and has no unacknowledged messages.
   */
  boolean pump() {
    ConnectedSession session = activeSubscription.session;
    leases.renewIfDue();
    while (leases.hasDeliverable()
        && session.hasRoom()
        && sessionDispatcher.checkCredentials(session)) {
      deliver(leases.takeWaiting());
    }
    leases.settle(List.of());
    if (open && !fetching && !leases.hasWaiting() && session.hasRoom()) {
      leases.maxWaitMs(POLL_TIMEOUT_MS).ifPresent(this::fetch);
    }
    return open || leases.hasUnacknowledged();
  }

  private void deliver(GroupLeases.Leased leased) {
    ConnectedSession session = activeSubscription.session;
    TopicFilter filter = activeSubscription.filter;
    Delivery delivery = leased.delivery();
    String path = leased.path();
    if (!sessionDispatcher.mayRead(session, path)
        || !mayShare()
        || !sessionContext.services().isReadable(DevicePaths.topicOf(path))) {
      // The permission has just been revoked, so the message is returned to the group. Skipping the
      // message would lose it for the members that may read it.
      leases.settle(List.of(delivery));
      return;
    }
    leases.sent(delivery);
    Runnable done = () -> leases.finish(delivery);
    PublishedMessage message =
        Optional.ofNullable(leased.message())
            .or(() -> stored(leased))
            .map(it -> DeviceMessageCodec.of(it, path))
            .orElse(null);
    if (message == null || sessionDispatcher.isExpired(message)) {
      done.run();
      return;
    }
    OutboundPublish outboundPublish =
        sessionDispatcher.outgoing(
            session,
            message,
            Math.min(filter.qos(), message.deviceMessage().qos()),
            filter.retainAsPublished() && message.deviceMessage().retain(),
            filter.id() == 0 ? List.of() : List.of(filter.id()));
    if (!sessionDispatcher.send(session, outboundPublish, null, done)) {
      // The message is redelivered when its lease expires, and becomes a dead letter if no member
      // accepts it.
      leases.abandon(delivery);
    }
  }

  /**
   * Reads a message again: by offset if it has left its position for a block or the archive.
   * Blocks.
   */
  private Optional<Message> stored(GroupLeases.Leased leased) {
    OffsetServices offsets = sessionContext.services().forGroupMember(caller()).offsets();
    return offsets
        .at(leased.position())
        .or(() ->
            offsets.look(leased.queue(), leased.offset(), 1).stream()
                .filter(it -> it.queueOffset() == leased.offset())
                .findFirst());
  }

  private void fetch(long waitMs) {
    fetching = true;
    ConnectedSession session = activeSubscription.session;
    int maxMessages =
        Math.min(
            MAX_POP_MESSAGES,
            session.identity.receiveMaximum() - session.inFlightMessages.sentCount());
    TopicFilter filter = activeSubscription.filter;
    String topic = DevicePaths.topicOf(paths);
    Optional<Subscription> narrower =
        filter.isWholeTopic()
            ? Optional.empty()
            : Optional.of(new Subscription(topic, DevicePaths.FILTER_TYPE, paths, 0));
    PopRequest request =
        new PopRequest(
            member,
            leases.group(),
            topic,
            PopRequest.ANY_QUEUE,
            QueueStride.ALL,
            maxMessages,
            GroupLeases.LEASE_MS,
            waitMs,
            narrower,
            false,
            "");
    var _ =
        CompletableFuture.supplyAsync(() -> pop(request), sessionContext.blocking())
            .thenCompose(answer -> answer.thenApply(GroupConsumer::leased))
            .whenCompleteAsync(this::onFetched, sessionContext.sessionTaskQueue());
  }

  /**
   * Leases messages. The permission is checked first, because a message that is leased to a member
   * without permission would use up its delivery attempts and become a dead letter. Blocks.
   */
  private CompletionStage<PopAnswer> pop(PopRequest request) {
    sessionContext.rights().requireToShare(caller(), paths, leases.group());
    return popServices.pop(request);
  }

  private static List<GroupLeases.Leased> leased(PopAnswer answer) {
    try (answer) {
      if (answer.status() == PopAnswer.Status.TOO_MANY_WAITING) {
        throw BrokerFailures.notServing("too many consumers are waiting for messages");
      }
      PopLease lease = answer.lease();
      List<GroupLeases.Leased> all = new ArrayList<>();
      long bytes = 0;
      for (Message it : answer.messages()) {
        bytes += it.size();
        Delivery delivery = Delivery.of(it, lease);
        all.add(
            new GroupLeases.Leased(
                bytes <= MAX_BUFFERED_BYTES ? it.copy() : null,
                DevicePaths.pathOf(it).orElseThrow(),
                it.position(),
                it.queueId(),
                it.queueOffset(),
                delivery));
      }
      return all;
    }
  }

  private void onFetched(List<GroupLeases.Leased> messages, @Nullable Throwable failure) {
    if (failure == null) {
      refused = false;
      leases.add(messages);
      if (!started) {
        started = true;
        new SharedGroupStarter(sessionContext).onConsumed(activeSubscription.filter);
      }
      fetchAgain();
      return;
    }
    BrokerException refusal = BrokerFailures.of(failure);
    // After these errors the fetch is retried until an operator fixes the cause. Disconnecting
    // would not help, because a persistent session would return with the same subscription.
    boolean needsOperator =
        refusal.code() == ErrorCode.NO_PERMISSION || refusal.code() == ErrorCode.GROUP_NOT_FOUND;
    if (needsOperator && !refused) {
      refused = true;
      LOG.info(
          "Client {} currently receives no messages of group {}: {}",
          activeSubscription.session.identity.key(),
          leases.group(),
          refusal.describe());
    }
    if (needsOperator
        || !BrokerFailures.isPermanent(refusal)
        || refusal.code() == ErrorCode.TOPIC_NOT_FOUND) {
      CompletableFuture.delayedExecutor(
              RETRY_BACKOFF_MS, TimeUnit.MILLISECONDS, sessionContext.sessionTaskQueue())
          .execute(this::fetchAgain);
    } else if (open) {
      activeSubscription.session.disconnect(
          DeviceConnection.DisconnectReason.FAILED, refusal.describe());
    }
  }

  private void fetchAgain() {
    fetching = false;
    if (open) {
      activeSubscription.session.wake();
    } else {
      close(false);
    }
  }

  /**
   * Stops fetching, and returns the undelivered messages to the group.
   *
   * @param disconnected whether to return the delivered but unacknowledged messages too
   */
  void close(boolean disconnected) {
    open = false;
    leases.giveBack(disconnected);
  }
}
