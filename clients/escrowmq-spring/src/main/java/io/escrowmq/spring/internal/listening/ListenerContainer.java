package io.escrowmq.spring.internal.listening;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.FailureHandler;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.CauseChain;
import io.escrowmq.light.internal.DaemonThreads;
import io.escrowmq.light.internal.ProgressGate;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.receiver.internal.CheckpointSupervisor;
import io.escrowmq.receiver.internal.GroupSession;
import io.escrowmq.spring.ListenerState;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.client.SharedClient;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the subscription of one listener method: starts, pauses, resumes and stops it.
 * Thread-safe.
 */
public final class ListenerContainer implements CheckpointSupervisor.Subscriber {

  private static final Logger log = LoggerFactory.getLogger(ListenerContainer.class);

  private final SharedClient client;
  private final ListenerInvoker listenerInvoker;
  private final boolean usesInbox;
  private volatile io.escrowmq.light.@Nullable Subscription receiving;
  private final @Nullable CheckpointSupervisor checkpoints;
  private final @Nullable GroupRenameGuard renameGuard;
  private @Nullable GroupSession session;
  private volatile boolean enabled;
  private boolean stopped;

  /** The earlier subscriptions whose calls are still running. */
  private final Set<io.escrowmq.light.Subscription> closing = ConcurrentHashMap.newKeySet();

  private final Duration shutdownWait;

  ListenerContainer(
      SharedClient client,
      ListenerInvoker listenerInvoker,
      boolean usesInbox,
      @Nullable CheckpointSupervisor checkpoints,
      @Nullable GroupRenameGuard renameGuard,
      Duration shutdownWait) {
    this.shutdownWait = shutdownWait;
    this.renameGuard = renameGuard;
    this.client = client;
    this.usesInbox = usesInbox;
    this.checkpoints = checkpoints;
    this.listenerInvoker = listenerInvoker;
    this.enabled = listenerInvoker.listenerConfig().autoStartup();
  }

  public ListenerConfig listenerConfig() {
    return listenerInvoker.listenerConfig();
  }

  public ListenerState state() {
    return new ListenerState(
        listenerConfig().group(),
        listenerConfig().topics(),
        toString(),
        !enabled,
        trouble().orElse(""),
        Optional.ofNullable(receiving).flatMap(it -> it.pauseReason()).orElse(""));
  }

  /**
   * Starts receiving as soon as a server is reachable, unless the listener is paused. Returns
   * immediately.
   */
  public synchronized void start() {
    GroupSession current = session;
    if (checkpoints != null && current == null) {
      checkpoints.start(this);
    } else if (!stopped && enabled && receiving == null) {
      FailureHandler onFailure = GroupRenameGuard.postponing(listenerInvoker::onFailure);
      Listening listening =
          listenerConfig()
              .listening(usesInbox)
              .onFailure(current == null ? onFailure : current.postponing(onFailure));
      receiving =
          client
              .wire()
              .listen(
                  listening,
                  listenerConfig()
                      .options()
                      .withInbox(usesInbox)
                      .withGate(current == null ? ProgressGate.NONE : current),
                  messages -> call(messages, current));
    }
  }

  private void call(List<Received> messages, @Nullable GroupSession current) throws Exception {
    if (renameGuard != null) {
      renameGuard.beforeCall();
    }
    listenerInvoker.call(messages, current);
  }

  /**
   * Logs the peculiarities of the group, and throws a {@link SetupException} if the group was
   * renamed in a way that is refused.
   */
  void checkGroup() {
    if (usesInbox && listenerConfig().temporary()) {
      log.info(
          "{} has the generated group {}. The group processes all stored messages, keeps none beyond the retention, and has no checkpoints. To process each message once across restarts, use a fixed name",
          this,
          listenerConfig().group());
    }
    if (renameGuard != null) {
      renameGuard.checkAtStart();
    }
  }

  @Override
  public synchronized void subscribe(GroupSession opened) {
    session = opened;
    start();
  }

  @Override
  public void unsubscribe() {
    CompletableFuture<?> closed;
    synchronized (this) {
      session = null;
      closed = closeAll(shutdownWait);
    }
    closed.join();
  }

  /**
   * Waits until the listener is receiving or has failed.
   *
   * @return false if no server is reachable
   * @throws SetupException if the server rejects the listener's filter as invalid
   */
  public boolean awaitStart(Duration timeout) {
    if (checkpoints != null && !checkpoints.awaitStart(timeout)) {
      log.warn(
          "{} does not receive messages yet: {}",
          this,
          checkpoints.problem().orElse("no broker has accepted its checkpoint"));
      return false;
    }
    io.escrowmq.light.Subscription current = receiving;
    if (current == null) {
      return true;
    }
    boolean known = current.awaitStart(timeout);
    ClientException failure = current.lastError().orElse(null);
    if (failure == null) {
      return known;
    }
    if (Wire.code(failure) == ProtocolCodes.INVALID_FILTER) {
      SetupException wrong =
          new SetupException(
              "The listener "
                  + this
                  + " cannot start ("
                  + client.address()
                  + "): "
                  + failure.getMessage(),
              "Correct the listener's annotation, or the server configuration that it"
                  + " depends on.");
      wrong.initCause(failure);
      throw wrong;
    }
    log.warn("{} cannot receive messages and will retry: {}", this, describe(failure));
    return failure.kind() == ClientException.Kind.REFUSED;
  }

  /**
   * Stops receiving and returns immediately, so a listener may pause itself. Messages in progress
   * are finished; further messages go to other instances of the application.
   */
  public synchronized void pause() {
    if (enabled) {
      enabled = false;
      log.info("{} is paused", this);
      CompletableFuture<?> _ = closeAll(ChronoUnit.FOREVER.getDuration());
    }
  }

  /** Resumes receiving asynchronously. */
  public synchronized void resume() {
    enabled = true;
    start();
  }

  /** Stops receiving. The result completes when the messages in progress are finished. */
  public synchronized CompletableFuture<?> stop() {
    stopped = true;
    CompletableFuture<?> closed = closeAll(shutdownWait);
    return checkpoints == null ? closed : checkpoints.stop();
  }

  /** Closes the subscription, and shortens the wait of earlier ones to this time. */
  private CompletableFuture<?> closeAll(Duration wait) {
    io.escrowmq.light.Subscription current = receiving;
    receiving = null;
    if (current != null) {
      Wire.beginToClose(current);
      closing.add(current);
    }
    return CompletableFuture.allOf(
        closing.stream()
            .map(it ->
                CompletableFuture.runAsync(
                    () -> {
                      it.close(wait);
                      closing.remove(it);
                    },
                    task -> DaemonThreads.start("pause", task)))
            .toArray(CompletableFuture<?>[]::new));
  }

  /**
   * Returns the reason why no messages arrive; empty if the listener is healthy or the topic has no
   * messages yet.
   */
  public Optional<String> trouble() {
    io.escrowmq.light.Subscription current = receiving;
    return Optional.ofNullable(checkpoints)
        .flatMap(CheckpointSupervisor::problem)
        .or(() -> Optional.ofNullable(renameGuard).flatMap(GroupRenameGuard::problem))
        .or(() -> current == null ? Optional.empty() : current.lastError().map(this::describe));
  }

  private String describe(ClientException failure) {
    String rest = " (" + client.address() + "): " + failure.getMessage();
    if (CauseChain.of(failure).anyMatch(SSLException.class::isInstance)) {
      return "the TLS connection failed" + rest;
    }
    return switch (failure.kind()) {
      case REFUSED, CONFLICT -> "the server refuses it" + rest;
      case UNAVAILABLE, OUTCOME_UNKNOWN, NO_REPLY -> "no server answers" + rest;
      case BUSY -> "" + failure.getMessage();
    };
  }

  @Override
  public String toString() {
    ListenerConfig config = listenerConfig();
    return listenerInvoker.method()
        + (config.isRenamed()
            ? " (group " + config.declaredGroup() + ", continuing " + config.group() + ")"
            : "");
  }
}
