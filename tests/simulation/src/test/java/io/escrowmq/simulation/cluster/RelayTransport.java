package io.escrowmq.simulation.cluster;

import io.escrowmq.light.ClientLogin;
import io.escrowmq.light.internal.StoreIdentity;
import io.escrowmq.light.internal.outbox.OutboxBrokers;
import io.escrowmq.node.ClusterServer;
import io.escrowmq.outbox.OutboxTable;
import io.escrowmq.outbox.RelaySteps;
import io.escrowmq.simulation.nodes.SimulatedConnection;
import io.escrowmq.simulation.threads.SimulatedProcess;
import io.escrowmq.spi.protocol.OutboxBatch;
import io.escrowmq.spi.protocol.OutboxServices;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.protocol.outbox.OutboxAppendResult;
import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.protocol.outbox.OutboxPosition;
import io.escrowmq.spi.protocol.outbox.OutboxReconciliation;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import io.escrowmq.spi.protocol.outbox.SourceUse;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.MessageProperties;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/** Carries a relay's requests to the simulated brokers, in place of {@code RemoteOutboxBrokers}. */
final class RelayTransport implements OutboxBrokers {
  private static final int MAX_STEP_INTERVAL_MS = 200;

  private final SimulatedProcess process;
  private final SimulatedCluster cluster;
  private final ClusterClient client;

  private RelayTransport(SimulatedCluster cluster, SimulatedProcess process) {
    this.process = process;
    this.cluster = cluster;
    this.client = new ClusterClient(cluster, process.toString());
  }

  /** Runs a real relay until its process is killed. */
  static void startRelay(
      SimulatedCluster cluster,
      SimulatedProcess process,
      ApplicationDatabase database,
      OutboxTable table) {
    Runnable step =
        RelaySteps.of(
            database.pool(() -> {}), table, new RelayTransport(cluster, process), process);
    process.repeat("relay", MAX_STEP_INTERVAL_MS, () -> process.runAtomically(step));
  }

  @Override
  public ClientLogin login() {
    return new ClientLogin(List.of(cluster.name()), "");
  }

  @Override
  public CompletableFuture<String> clusterId() {
    return store(SimulatedServer.brokerOf(cluster.anyShard()))
        .thenApply(it -> it.orElseThrow().clusterId());
  }

  @Override
  public CompletableFuture<Optional<StoreIdentity>> store(String broker) {
    return inBackground(() ->
            client.attempt(
                SimulatedServer.shardOf(broker), it -> it.offsets().positions().identity()))
        .thenApply(Optional::orElseThrow)
        .thenApply(it ->
            Optional.of(new StoreIdentity(it.clusterId(), it.shardId(), it.incarnation(), broker)));
  }

  @Override
  public CompletableFuture<Optional<Boolean>> isInUse(
      String broker, Lease lease, long undecidedMs) {
    return call(broker, it -> it.probe(leaseOf(lease), undecidedMs))
        .thenApply(use ->
            use == SourceUse.UNDECIDED ? Optional.empty() : Optional.of(use == SourceUse.IN_USE));
  }

  @Override
  public CompletableFuture<List<String>> brokers() {
    return inBackground(() -> client.retry(() -> client.askAnyServer(ClusterServer::brokers)));
  }

  @Override
  public CompletableFuture<Route> route(String topic) {
    if (process.oneIn(10)) {
      client.forgetRoutes();
    }
    return inBackground(() -> client.layout(topic))
        .thenApply(layout -> properties -> targetOf(layout, properties));
  }

  private static Target targetOf(TopicLayout layout, String properties) {
    TopicLayout.Target target =
        layout.queueOf(
            MessageProperties.find(properties, PropertyNames.ORDERING_KEY).orElseThrow());
    return new Target(SimulatedServer.brokerOf(target.shard()), target.queue(), target.version());
  }

  @Override
  public CompletableFuture<List<String>> acceptedTopics(List<String> topics) {
    return CompletableFuture.completedFuture(topics);
  }

  @Override
  public CompletableFuture<Position> claim(String broker, Lease lease) {
    return call(broker, it -> it.claim(leaseOf(lease))).thenApply(RelayTransport::positionOf);
  }

  @Override
  public CompletableFuture<AppendResult> append(
      String broker, Lease lease, long sequence, ByteBuffer identity, List<Message> messages) {
    byte[] bytes = new byte[identity.remaining()];
    identity.duplicate().get(bytes);
    // The wire protocol has one version for each topic of a batch.
    int version = messages.stream().mapToInt(Message::layout).min().orElse(FIRST_LAYOUT);
    OutboxBatch batch =
        new OutboxBatch(
            leaseOf(lease),
            sequence,
            Bytes.wrap(bytes),
            messages.stream().map(it -> requestOf(it, version)).toList());
    return call(broker, it -> it.append(batch))
        .thenCompose(result ->
            switch (result) {
              case OutboxAppendResult.Stored it ->
                  CompletableFuture.completedFuture(new Stored(it.sequence()));
              case OutboxAppendResult.Fenced it ->
                  CompletableFuture.completedFuture(new Fenced(positionOf(it.position())));
              case OutboxAppendResult.Refused refused ->
                  call(broker, it -> it.claim(batch.lease()))
                      .thenApply(it -> confirm(batch, refused, it));
            });
  }

  /** A refusal is final only after a claim, because an earlier attempt may still arrive. */
  private AppendResult confirm(
      OutboxBatch batch, OutboxAppendResult.Refused refused, OutboxPosition position) {
    client.forgetRoutes();
    boolean held = position.isHeldBy(batch.lease());
    if (held && position.lastBatchSequence() < batch.sequence()) {
      return new Refused(
          position.sequence(),
          refused.refusals().stream()
              .map(it -> new Refusal(it.index(), it.permanent(), it.reason()))
              .toList());
    }
    return held
            && position.lastBatchSequence() == batch.sequence()
            && position.lastBatch().equals(batch.identity())
        ? new Stored(position.sequence())
        : new Fenced(positionOf(position));
  }

  @Override
  public CompletableFuture<Comparison> reconcile(
      String broker, Lease lease, Reconciliation request) {
    OutboxReconciliation sent =
        new OutboxReconciliation(
            request.sequence(),
            request.origin(),
            request.keepSentMs(),
            request.batches().stream()
                .map(it ->
                    new OutboxReconciliation.SentBatch(
                        it.source(), it.sequence(), it.fingerprint()))
                .toList(),
            request.losses().stream()
                .map(it ->
                    new OutboxReconciliation.Loss(
                        OutboxReconciliation.Kind.valueOf(it.kind().name()),
                        it.source(),
                        it.sequence(),
                        it.fromMs(),
                        it.toMs(),
                        it.messages()))
                .toList());
    return call(broker, it -> it.reconcile(leaseOf(lease), sent))
        .thenApply(lost -> lost.<Comparison>map(Compared::new).orElse(NotCompared.FENCED));
  }

  @Override
  public CompletableFuture<Reported> report(String broker, Lease lease, Report report) {
    return call(broker, it -> it.report(leaseOf(lease), OutboxReport.NONE))
        .thenApply(response ->
            new Reported(
                response.resend().map(it -> new Resend(it.id(), it.messageIds())),
                response.backupAgeMs()));
  }

  @Override
  public void wake(String source) {}

  @Override
  public CompletableFuture<Boolean> awaitWake(String broker, Lease lease, Duration wait) {
    return inBackground(() -> {
      process.sleep(wait);
      return false;
    });
  }

  private <T> CompletableFuture<T> call(
      String broker, Function<OutboxServices, CompletionStage<T>> request) {
    return inBackground(
            () -> client.call(SimulatedServer.shardOf(broker), it -> request.apply(it.outboxes())))
        .thenApply(it -> it.value().orElseThrow(() -> new IllegalStateException(it.reason())));
  }

  private <T> CompletableFuture<T> inBackground(Supplier<T> request) {
    CompletableFuture<T> response = new CompletableFuture<>();
    process.start("request", () -> response.complete(request.get()));
    return response;
  }

  private SendRequest requestOf(Message message, int version) {
    return new SendRequestBuilder(message.topic())
        .sender("escrowmq-outbox", process.toString(), SimulatedConnection.ADDRESS, process.nowMs())
        .queue(message.queue())
        .layoutVersion(version)
        .contents(message.properties(), message.body().duplicate())
        .build();
  }

  private static OutboxLease leaseOf(Lease lease) {
    return new OutboxLease(lease.source(), lease.epoch(), lease.holder());
  }

  private static Position positionOf(OutboxPosition position) {
    return new Position(
        position.epoch(),
        position.holder(),
        position.sequence(),
        position.lastBatchSequence(),
        ByteBuffer.wrap(position.lastBatch().toArray()));
  }
}
