package io.escrowmq.receiver;

import io.escrowmq.inbox.checkpoint.CheckpointDatabase;
import io.escrowmq.inbox.checkpoint.ProcessedRows;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Received;
import io.escrowmq.light.Subscription;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.ListenerOptions;
import io.escrowmq.light.internal.ListenerThreadFactory;
import io.escrowmq.receiver.internal.CheckpointSupervisor;
import io.escrowmq.receiver.internal.CheckpointedGroup;
import io.escrowmq.receiver.internal.GroupSession;
import io.escrowmq.receiver.internal.RebuildAction;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A running {@link InboxReceiver} or saga step. It receives while the brokers accept its database,
 * and survives outages and restores. Thread-safe.
 */
public final class InboxSubscription implements AutoCloseable {

  private final Wire wire;
  private final CheckpointSupervisor supervisor;
  private final Supplier<CompletableFuture<?>> stop;
  private volatile @Nullable Subscription current;

  private InboxSubscription(Wire wire, CheckpointSupervisor supervisor) {
    this.wire = wire;
    this.supervisor = supervisor;
    this.stop = supervisor::stop;
  }

  static InboxSubscription start(
      EscrowClient client,
      ReceiverSettings settings,
      Listening listening,
      int maxBatchSize,
      InboxReceiver.Handler<List<Received>> handler) {
    if (listening.isBroadcast()) {
      throw new IllegalArgumentException("a broadcast has no inbox; use EscrowClient.listen");
    }
    listening.checkBatchSize(maxBatchSize);
    String group = listening.group();
    CheckpointDatabase tables =
        new CheckpointDatabase(
            settings.schema(), ProcessedRows.INBOX, () -> Map.of("", settings.database()));
    ListenerOptions options =
        new ListenerOptions(maxBatchSize, false, ListenerOptions.PLATFORM_THREADS);
    return supervised(
        new CheckpointedGroup(() -> client, "", group, listening.topics()),
        tables,
        settings.onRebuild(),
        session ->
            new Wire(client)
                .listen(
                    listening,
                    options.withGate(session).withInbox(true),
                    new InboxListener(settings, group, session, handler)));
  }

  /**
   * Subscribes in each session of a group's checkpoints. EscrowMQ's libraries use this method;
   * applications do not.
   */
  public static InboxSubscription supervised(
      CheckpointedGroup group,
      CheckpointDatabase tables,
      @Nullable RebuildAction onRebuild,
      Function<GroupSession, Subscription> listen) {
    InboxSubscription subscription =
        new InboxSubscription(
            new Wire(group.client().get()), new CheckpointSupervisor(group, tables, onRebuild));
    subscription.start(listen);
    return subscription;
  }

  private void start(Function<GroupSession, Subscription> listen) {
    wire.closeHooks().add(stop);
    supervisor.start(
        new CheckpointSupervisor.Subscriber() {
          @Override
          public void subscribe(GroupSession session) {
            current = listen.apply(session);
          }

          @Override
          public void unsubscribe() {
            Optional.ofNullable(current).ifPresent(Subscription::close);
            current = null;
          }
        });
  }

  /**
   * For health checks: returns the reason why the subscription does not receive, such as a missing
   * table, a copy of the database, or {@link Subscription#lastError}.
   */
  public Optional<String> problem() {
    return supervisor
        .problem()
        .or(() ->
            Optional.ofNullable(current)
                .flatMap(Subscription::lastError)
                .map(Throwable::getMessage));
  }

  /**
   * Waits until a broker has accepted the database. Waiting is optional.
   *
   * @return false after the timeout or a {@link #problem}
   */
  public boolean awaitStart(Duration timeout) {
    return supervisor.awaitStart(timeout);
  }

  /** Like {@link Subscription#close()}. */
  @Override
  public void close() {
    CompletableFuture<?> stopped = stop.get();
    if (!ListenerThreadFactory.isListenerThread()) {
      stopped.join();
    }
    wire.closeHooks().remove(stop);
  }
}
