package io.escrowmq.simulation.cluster;

import io.escrowmq.broker.MessageBroker;
import io.escrowmq.broker.outbox.BatchStamp;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.inbox.checkpoint.CheckpointBroker;
import io.escrowmq.inbox.checkpoint.CheckpointDatabase;
import io.escrowmq.inbox.checkpoint.CheckpointPendingException;
import io.escrowmq.inbox.checkpoint.CheckpointSession;
import io.escrowmq.inbox.checkpoint.Checkpointer;
import io.escrowmq.simulation.cluster.RestoreConfiguration.Listening;
import io.escrowmq.simulation.cluster.RestoreConfiguration.Safeguard;
import io.escrowmq.simulation.nodes.SimulatedConnection;
import io.escrowmq.simulation.threads.SimulatedProcess;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.protocol.ProgressReport;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.positions.ConsumerPosition;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * One instance's listener at one shard. Replaces the light client and the Spring container around
 * the real {@link Checkpointer} and inbox.
 */
final class TransferListener {
  private static final int MAX_PAUSE_MS = 800;
  private static final int FAILURE_RARITY = 8;
  private static final int RETRY_DELAY_LEVEL = 1;

  /** The light client also repeats its commit, which a delayed earlier commit may have replaced. */
  private static final long RECOMMIT_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(15);

  private final SimulatedCluster cluster;
  private final RestoreConfiguration configuration;
  private final TransferService service;
  private final SimulatedProcess process;
  private final int shard;
  private final String group;
  private final ClusterClient client;
  private final SimulatedConnection connection;
  private final Checkpointer checkpointer;
  private Session current;
  private List<TransferListener> ofInstance = List.of();
  private boolean subscribed;

  /** The state that a listener drops when its database goes back in time. */
  private record Session(
      CheckpointSession checkpoints,
      Map<QueueId, Reader> readers,
      Queue<Runnable> afterCheckpoint) {}

  private static final class Reader {
    private ConsumerPosition position;
    private long committed = -1;
    private long committedNanos;
    private boolean open;
  }

  TransferListener(
      SimulatedCluster cluster,
      RestoreConfiguration configuration,
      TransferService service,
      SimulatedProcess process,
      int shard) {
    this.cluster = cluster;
    this.configuration = configuration;
    this.service = service;
    this.process = process;
    this.shard = shard;
    this.group = service.role().group();
    this.client = new ClusterClient(cluster, process.toString());
    this.connection = ClusterClient.connection(process.toString());
    CheckpointTransport transport = new CheckpointTransport(client, service.role(), shard);
    this.checkpointer =
        new Checkpointer(
            group,
            SimulatedServer.brokerOf(shard),
            Long.toHexString(process.random().nextLong()),
            CheckpointDatabase.of(service.database().pool(process::delay)),
            request -> exchange(transport, request),
            () -> transport.cluster(cluster.name()),
            process::nanos);
    this.current = newSession();
  }

  private CheckpointBroker.Response exchange(
      CheckpointTransport transport, CheckpointBroker.Request request) {
    long requestedAtMs = process.nowMs();
    CheckpointBroker.Response response = transport.exchange(request);
    service.observer().onCheckpoint(service.role(), shard, requestedAtMs, response.returnedAtMs());
    return response;
  }

  private Session newSession() {
    return new Session(checkpointer.newSession(), new TreeMap<>(), new ArrayDeque<>());
  }

  /** Starts an instance's listeners, whose sessions begin and end together, as in the container. */
  static void startAll(List<TransferListener> listeners, int instance) {
    listeners.forEach(it -> it.ofInstance = listeners);
    listeners.forEach(it -> it.start(instance));
  }

  /** Starts the listener of an added shard beside the instance's others. */
  void join(List<TransferListener> listeners, int instance) {
    listeners.add(this);
    ofInstance = listeners;
    start(instance);
  }

  private boolean isOpen() {
    return current.checkpoints().state() == CheckpointSession.State.OPEN;
  }

  private void start(int instance) {
    process.repeat("checkpoints", MAX_PAUSE_MS, this::checkpoint);
    process.repeat(
        "listener",
        MAX_PAUSE_MS,
        () -> {
          subscribed |= ofInstance.stream().allMatch(TransferListener::isOpen);
          if (configuration.has(Safeguard.CHECKPOINTS) && !(subscribed && isOpen())) {
            return;
          }
          if (configuration.listening().isKeyed()) {
            subscribe(current, instance);
          } else if (configuration.listening() != Listening.POP) {
            pullQueues(current, instance);
          } else {
            pop(current);
          }
        });
  }

  private void checkpoint() {
    Session session = current;
    int covered = session.afterCheckpoint().size();
    try {
      if (!configuration.has(Safeguard.CHECKPOINTS) || session.checkpoints().checkpoint()) {
        for (int action = 0; action < covered; action++) {
          process.start("progress", session.afterCheckpoint().remove());
        }
      }
    } catch (UncheckedIOException _) {
      client.backOff();
    } catch (SQLException e) {
      throw new IllegalStateException("a checkpoint's statement has failed", e);
    }
    if (session.checkpoints().equals(current.checkpoints()) && !session.checkpoints().isValid()) {
      cluster.record(
          "session-ended",
          "%s at shard %d: %s".formatted(process, shard, session.checkpoints().state()));
      ofInstance.forEach(TransferListener::endSession);
    }
  }

  private void endSession() {
    current.readers().clear();
    current = newSession();
    subscribed = false;
  }

  /** Runs a subscription until its session ends. */
  private void subscribe(Session session, int instance) {
    var settings =
        new KeyedSubscription.Settings(
            group,
            service.role().input(),
            configuration.listening() == Listening.KEYED_POP ? Receiving.POP : Receiving.PULL,
            KeyedSubscription.BATCH_SIZE,
            new ProgressReport.FailureRules(Integer.MAX_VALUE, true));
    KeyedListener listener = new SessionListener(session, instance);
    var lossy = new ConsumerConnection(cluster, process, shard, () -> true);
    new KeyedSubscription(settings, lossy, listener, new CallGate(process)).start();
    process.await(() -> !listener.isActive(), Long.MAX_VALUE);
  }

  private final class SessionListener implements KeyedListener {
    private final Session session;
    private final int instance;

    SessionListener(Session session, int instance) {
      this.session = session;
      this.instance = instance;
    }

    @Override
    public ProgressReport.Outcome call(Message message, long fetchedAtMs) {
      if (process.oneIn(FAILURE_RARITY)) {
        cluster.record("retried", Transfer.of(message) + " by " + process);
        return ProgressReport.Outcome.FAILED;
      }
      process(session.checkpoints(), message, fetchedAtMs);
      return ProgressReport.Outcome.DONE;
    }

    @Override
    public boolean isActive() {
      return session.checkpoints().isValid() && session.checkpoints().equals(current.checkpoints());
    }

    @Override
    public boolean isAssigned(QueueId queue) {
      return queue.queue() % configuration.instances() == instance;
    }

    @Override
    public void afterCheckpoint(Runnable action) {
      session.afterCheckpoint().add(action);
    }
  }

  private void pop(Session session) {
    long fetchedAtMs = process.nowMs();
    PopRequest request =
        GroupReaders.popRequest(connection.id(), group, service.role().input(), false);
    for (GroupReaders.Leased leased :
        client
            .call(shard, it -> it.consuming().popping().pop(request).thenApply(GroupReaders::copy))
            .value()
            .orElse(List.of())) {
      if (process.oneIn(FAILURE_RARITY)) {
        continue; // the lease expires
      }
      process(session.checkpoints(), leased.message(), fetchedAtMs);
      session
          .afterCheckpoint()
          .add(() ->
              client.call(
                  shard, it -> it.consuming().popping().ack(group, List.of(leased.delivery()))));
    }
  }

  private void pullQueues(Session session, int instance) {
    client
        .attempt(shard, it -> lock(it, instance))
        .ifPresent(locked -> {
          session.readers().keySet().retainAll(locked);
          for (QueueId queue : new TreeSet<>(locked)) {
            Reader reader = session.readers().get(queue);
            if (reader == null) {
              acquire(session, queue);
            } else if (reader.open && session.checkpoints().isValid()) {
              pull(session, reader);
            }
          }
        });
  }

  private Set<QueueId> lock(MessageBroker broker, int instance) {
    String topic = service.role().input();
    GroupReaders.heartbeat(broker, connection, group, topic);
    return broker
        .consuming()
        .lock(
            group,
            connection.id(),
            Stream.of(topic, TopicNames.retryOf(group))
                .flatMap(it -> GroupReaders.queuesOf(broker, it).stream())
                .filter(it -> it.queue() % configuration.instances() == instance)
                .toList());
  }

  private void acquire(Session session, QueueId queue) {
    client
        .attempt(
            shard,
            it -> positionAt(it, queue, it.offsets().committed(group, queue, true).orElse(0)))
        .ifPresent(position -> {
          Reader reader = new Reader();
          reader.position = sentBackUntil(position, position.offset());
          session.readers().put(queue, reader);
          session.afterCheckpoint().add(() -> reader.open = true);
        });
  }

  private ConsumerPosition positionAt(MessageBroker broker, QueueId queue, long offset) {
    return new ConsumerPosition(
        connection.id(), group, queue, offset, broker.offsets().positions().incarnation());
  }

  private ConsumerPosition sentBackUntil(ConsumerPosition position, long offset) {
    return new ConsumerPosition(
        connection.id(),
        group,
        position.queue(),
        position.offset(),
        position.incarnation(),
        offset);
  }

  private void pull(Session session, Reader reader) {
    long fetchedAtMs = process.nowMs();
    ConsumerPosition from = reader.position;
    client
        .attempt(
            shard,
            broker -> {
              GroupReaders.Pulled pulled =
                  broker.offsets().positions().correction(from).isPresent()
                      ? new GroupReaders.Pulled(List.of(), 0, true)
                      : GroupReaders.pull(
                          broker,
                          connection,
                          group,
                          from.queue(),
                          from.offset(),
                          OptionalLong.empty());
              return Map.entry(pulled, positionAt(broker, from.queue(), pulled.nextOffset()));
            })
        .ifPresent(response -> {
          if (response.getKey().moved()) {
            cluster.record(
                "moved",
                "%s at shard %d from %s-%d".formatted(process, shard, from.queue(), from.offset()));
            session.readers().remove(from.queue());
            return;
          }
          long sentBack = from.sentBackUntil();
          for (Message message : response.getKey().messages()) {
            if (failsAndIsSentBack(message)) {
              sentBack = message.queueOffset() + 1;
            } else {
              process(session.checkpoints(), message, fetchedAtMs);
            }
          }
          ConsumerPosition next = sentBackUntil(response.getValue(), sentBack);
          reader.position = next;
          if (next.offset() != reader.committed
              || process.nanos() - reader.committedNanos >= RECOMMIT_INTERVAL_NANOS) {
            reader.committedNanos = process.nanos();
            session.afterCheckpoint().add(() -> commit(reader, next));
          }
        });
  }

  private boolean failsAndIsSentBack(Message message) {
    if (configuration.listening() == Listening.ORDERED_PULL || !process.oneIn(FAILURE_RARITY)) {
      return false;
    }
    cluster.record("retried", Transfer.of(message) + " by " + process);
    SendBackRequest request =
        new SendBackRequest(
            group,
            message.position(),
            message.uniqueKey().orElseThrow(),
            RETRY_DELAY_LEVEL,
            OptionalInt.empty());
    return client
        .call(shard, it -> it.sending().sendBack(request).thenApply(_ -> true))
        .succeeded();
  }

  private void commit(Reader reader, ConsumerPosition position) {
    client
        .attempt(
            shard,
            broker -> {
              boolean valid = broker.offsets().positions().correction(position).isEmpty();
              if (valid) {
                broker.offsets().commit(group, position.queue(), position.offset());
              }
              return valid;
            })
        .filter(valid -> valid)
        .ifPresent(_ -> reader.committed = position.offset());
  }

  /** Repeats the message's transaction until it commits, or until the session ends. */
  private void process(CheckpointSession session, Message message, long fetchedAtMs) {
    while (session.isValid() && session.equals(current.checkpoints())) {
      process.delay();
      try {
        boolean first = service.database().transact(it -> credit(session, it, message));
        cluster.record(
            first ? "delivered" : "deduplicated",
            Transfer.of(message) + " from offset " + message.queueOffset() + " to " + process);
        if (first) {
          service
              .observer()
              .onCredited(
                  new Credit(service.role(), Transfer.of(message)),
                  BatchStamp.textOf(message),
                  shard,
                  fetchedAtMs);
        }
        return;
      } catch (CheckpointPendingException _) {
        client.backOff();
      }
    }
  }

  private boolean credit(CheckpointSession session, Connection database, Message message)
      throws SQLException {
    if (!configuration.has(Safeguard.CHECKPOINTS)) {
      return service.credit(database, message);
    }
    CheckpointSession.Transaction transaction = session.begin(database);
    boolean first = service.credit(database, message);
    transaction.verify(database);
    database.commit();
    transaction.committed(List.of(message.uniqueKey().orElseThrow()));
    return first;
  }
}
