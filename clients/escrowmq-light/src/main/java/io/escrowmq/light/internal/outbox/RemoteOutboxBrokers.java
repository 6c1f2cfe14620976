package io.escrowmq.light.internal.outbox;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.ClientLogin;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.QueueName;
import io.escrowmq.light.internal.StoreIdentity;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Sends the requests of outbox relays over the connections of a client. Thread-safe. */
public final class RemoteOutboxBrokers implements OutboxBrokers {

  private static final Set<Integer> HANDLED_CODES = Set.of(ProtocolCodes.NOT_SUPPORTED);
  private static final Set<Integer> HANDLED_APPEND_CODES =
      Set.of(
          ProtocolCodes.NOT_SUPPORTED, ProtocolCodes.MESSAGE_ILLEGAL, ProtocolCodes.SYSTEM_ERROR);

  /** No relay claims this lease, so a broker fences its appends after checking the permissions. */
  private static final Lease UNCLAIMED = new Lease("permission-check", 1, "none");

  private final Wire wire;
  private final ClientLogin login;

  /** The sources with a wake-up in flight. The value is true if another wake-up must follow. */
  private final Map<String, Boolean> wakesInFlight = new ConcurrentHashMap<>();

  public RemoteOutboxBrokers(EscrowClient client) {
    this.wire = new Wire(client);
    this.login = ClientLogin.of(client);
  }

  @Override
  public ClientLogin login() {
    return login;
  }

  @Override
  public CompletableFuture<String> clusterId() {
    return wire.allBrokers().thenCompose(this::firstClusterId);
  }

  /** Asks all brokers, so that one that hangs does not keep a relay from the others. */
  private CompletableFuture<String> firstClusterId(List<String> brokers) {
    CompletableFuture<String> first = new CompletableFuture<>();
    CompletableFuture<?>[] requests =
        brokers.stream()
            .map(wire::storeIdentity)
            .map(request ->
                request.thenAccept(
                    it -> first.complete(it.map(StoreIdentity::clusterId).orElse(""))))
            .toArray(CompletableFuture<?>[]::new);
    CompletableFuture<?> unused =
        CompletableFuture.allOf(requests)
            .handle((done, failure) ->
                failure == null ? first.complete("") : first.completeExceptionally(failure));
    return first;
  }

  @Override
  public CompletableFuture<Optional<StoreIdentity>> store(String broker) {
    return brokers().thenCompose(names -> wire.storeIdentity(broker));
  }

  @Override
  public CompletableFuture<Optional<Boolean>> isInUse(
      String broker, Lease lease, long undecidedMs) {
    OutboundRequest request =
        request(ProtocolCodes.OUTBOX_PROBE, lease).with("undecidedMs", undecidedMs);
    return wire.ask(broker, request, "looking for the outbox's original", HANDLED_CODES)
        .thenApply(response ->
            Optional.of(response.field("result"))
                .filter(it -> !it.equals("UNDECIDED"))
                .map("IN_USE"::equals));
  }

  @Override
  public CompletableFuture<List<String>> brokers() {
    return wire.allBrokers()
        .thenApply(names -> {
          if (names.isEmpty()) {
            throw unsupported("the server");
          }
          return names;
        });
  }

  @Override
  public CompletableFuture<Route> route(String topic) {
    return wire.<Route>withLayout(topic, QueueRoute::new);
  }

  private record QueueRoute(List<QueueName> queues, int layout) implements Route {
    @Override
    public Target targetOf(String properties) {
      return RemoteOutboxBrokers.targetOf(properties, queues, layout);
    }

    /** The hash is stored, so it must be equal in all processes. */
    @Override
    public int queuesHash() {
      int hash = 1;
      for (QueueName queue : queues) {
        hash = 31 * (31 * hash + queue.broker().hashCode()) + queue.id();
      }
      return hash;
    }
  }

  @Override
  public CompletableFuture<List<String>> acceptedTopics(List<String> topics) {
    List<CompletableFuture<Boolean>> answers = topics.stream().map(this::accepts).toList();
    return CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
        .thenApply(done ->
            IntStream.range(0, topics.size())
                .filter(index -> answers.get(index).join())
                .mapToObj(topics::get)
                .toList());
  }

  private CompletableFuture<Boolean> accepts(String topic) {
    return wire.listedWriteQueues(topic)
        .thenCompose(queues ->
            queues.stream()
                .map(QueueName::broker)
                .distinct()
                .map(broker -> permits(broker, topic))
                .reduce((first, second) -> first.thenCombine(second, Boolean::logicalAnd))
                .orElseGet(() -> CompletableFuture.completedFuture(false)))
        .exceptionally(failure -> false);
  }

  private CompletableFuture<Boolean> permits(String broker, String topic) {
    ByteBuffer empty = ByteBuffer.allocate(0);
    Message message = new Message(topic, OutboundRequest.ANY_QUEUE, 0, "", empty);
    OutboundRequest request =
        request(ProtocolCodes.OUTBOX_APPEND, UNCLAIMED)
            .with("sequence", Long.MAX_VALUE)
            .withBody(OutboxCodec.encodeBatch(empty, List.of(message)));
    return ask(broker, request, "checking the permission for topic " + topic, HANDLED_CODES)
        // The topic of sagas refuses the empty body, but only after its own permission has passed.
        .thenApply(response ->
            response.field("result").equals("POSITION")
                || OutboxCodec.decodeRefusals(response.body(), 1).stream()
                    .noneMatch(refusal -> refusal.reason().startsWith("user ")));
  }

  private static Target targetOf(String properties, List<QueueName> queues, int layout) {
    Optional<String> orderingKey = PropertyCodec.find(properties, PropertyCodec.ORDERING_KEY);
    // The keys come before the id, because a compacted topic needs each key on one broker.
    String key =
        orderingKey
            .or(() -> PropertyCodec.find(properties, PropertyCodec.KEYS))
            .or(() -> PropertyCodec.find(properties, PropertyCodec.ID))
            .orElse("");
    QueueName queue = Wire.queueOf(key, queues);
    return new Target(
        queue.broker(), orderingKey.isPresent() ? queue.id() : OutboundRequest.ANY_QUEUE, layout);
  }

  @Override
  public CompletableFuture<Position> claim(String broker, Lease lease) {
    return sendClaim(broker, lease).thenApply(RemoteOutboxBrokers::position);
  }

  private CompletableFuture<InboundFrame> sendClaim(String broker, Lease lease) {
    return ask(
        broker, request(ProtocolCodes.OUTBOX_CLAIM, lease), "claiming the outbox", HANDLED_CODES);
  }

  @Override
  public CompletableFuture<AppendResult> append(
      String broker, Lease lease, long sequence, ByteBuffer identity, List<Message> messages) {
    OutboundRequest request =
        request(ProtocolCodes.OUTBOX_APPEND, lease)
            .with("sequence", sequence)
            .with("layout", FIRST_LAYOUT)
            .needingPriorities(messages.stream().anyMatch(RemoteOutboxBrokers::hasPriority))
            .withBody(OutboxCodec.encodeBatch(identity, messages));
    messages.stream()
        .filter(it -> it.layout() != FIRST_LAYOUT)
        .collect(Collectors.toMap(Message::topic, Message::layout, Math::min))
        .forEach((topic, layout) -> request.with("layout." + topic, layout));
    return ask(
            broker,
            request,
            "sending a batch of the outbox",
            messages.isEmpty() ? HANDLED_CODES : HANDLED_APPEND_CODES)
        .thenCompose(response ->
            switch (response.field("result")) {
              case "STORED" ->
                  CompletableFuture.completedFuture(new Stored(response.number("sequence")));
              case "POSITION" -> CompletableFuture.completedFuture(new Fenced(position(response)));
              default ->
                  confirmRefusal(broker, lease, sequence, identity, refusals(response, messages));
            });
  }

  private static boolean hasPriority(Message message) {
    return PropertyCodec.find(message.properties(), PropertyCodec.PRIORITY).isPresent();
  }

  private List<Refusal> refusals(InboundFrame response, List<Message> messages) {
    int size = messages.size();
    if (response.code() != ProtocolCodes.SUCCESS) {
      // The batch failed as a whole. Halving ends with a batch that succeeds, or with the cause.
      boolean permanent =
          size == 1
              && response.code() == ProtocolCodes.MESSAGE_ILLEGAL
              && !response.equals(InboundFrame.NO_PRIORITIES);
      return IntStream.range(size / 2, size)
          .mapToObj(index -> new Refusal(index, permanent, response.remark()))
          .toList();
    }
    List<Refusal> refusals = OutboxCodec.decodeRefusals(response.body(), size);
    refusals.stream()
        .map(it -> messages.get(it.index()).topic())
        .distinct()
        .forEach(wire::refreshRoute);
    return refusals;
  }

  /**
   * Makes a refusal final. A refusal concerns one attempt, and an earlier attempt whose response
   * was lost may have stored the batch or may still arrive. A claim reveals the first case and
   * prevents the second.
   */
  private CompletableFuture<AppendResult> confirmRefusal(
      String broker, Lease lease, long sequence, ByteBuffer identity, List<Refusal> refusals) {
    return sendClaim(broker, lease)
        .thenApply(response -> {
          Position position = position(response);
          long lastBatchSequence = position.lastBatchSequence();
          if (!position.isHeldBy(lease)) {
            return new Fenced(position);
          }
          if (lastBatchSequence < sequence) {
            return new Refused(position.sequence(), refusals);
          }
          return lastBatchSequence == sequence && position.lastBatch().equals(identity)
              ? new Stored(position.sequence())
              : new Fenced(position);
        });
  }

  @Override
  public CompletableFuture<Comparison> reconcile(
      String broker, Lease lease, Reconciliation request) {
    OutboundRequest encoded =
        request(ProtocolCodes.OUTBOX_RECONCILE, lease)
            .withBody(OutboxCodec.encodeReconciliation(request));
    return ask(broker, encoded, "comparing the outbox's sent batches", HANDLED_CODES)
        .thenApply(response ->
            response.field("result").equals("COMPARED")
                ? new Compared(response.field("lost").chars().mapToObj(it -> it == '1').toList())
                : NotCompared.FENCED);
  }

  @Override
  public CompletableFuture<Reported> report(String broker, Lease lease, Report report) {
    OutboundRequest request =
        request(ProtocolCodes.OUTBOX_REPORT, lease)
            .with("description", report.description())
            .with("waitingRows", report.waitingRows())
            .with("oldestAgeMs", report.oldestAgeMs())
            .with("rejectedRows", report.rejectedRows())
            .with("error", report.error())
            .with("executedResend", report.executedResend())
            .with("keepSentOff", report.keepSentOff() ? 1 : 0)
            .withBody(OutboxCodec.encodeRejectedRows(report.rejected()));
    return ask(broker, request, "reporting the state of the outbox", HANDLED_CODES)
        .thenApply(it ->
            new Reported(
                resend(it), it.field("backupAgeMs").isEmpty() ? 0 : it.number("backupAgeMs")));
  }

  private static Optional<Resend> resend(InboundFrame response) {
    if (response.field("resend").isEmpty()) {
      return Optional.empty();
    }
    String ids = UTF_8.decode(response.body().duplicate()).toString();
    return Optional.of(new Resend(response.number("resend"), ids.lines().toList()));
  }

  @Override
  public void wake(String source) {
    if (!wakesInFlight.merge(source, false, (inFlight, unused) -> true)) {
      sendWake(source);
    }
  }

  /** A failure is ignored, because the relay also polls its table. */
  private void sendWake(String source) {
    OutboundRequest request = new OutboundRequest(ProtocolCodes.OUTBOX_WAKE).with("source", source);
    Future<?> unused =
        brokers()
            .thenCompose(names -> wire.notifyAnyBroker(names, request))
            .whenComplete((response, failure) -> {
              if (failure != null) {
                wakesInFlight.remove(source);
              } else if (!wakesInFlight.remove(source, false)) {
                wakesInFlight.put(source, false);
                sendWake(source);
              }
            });
  }

  @Override
  public CompletableFuture<Boolean> awaitWake(String broker, Lease lease, Duration wait) {
    long waitMs = Math.min(wait.toMillis(), MAX_WAIT.toMillis());
    OutboundRequest request =
        request(ProtocolCodes.OUTBOX_AWAIT_WAKE, lease)
            .with("waitMs", waitMs)
            .withTimeout(waitMs + OutboundRequest.DEFAULT_TIMEOUT_MS);
    return ask(broker, request, "waiting for new rows of the outbox", HANDLED_CODES)
        .thenApply(response -> Boolean.parseBoolean(response.field("woken")));
  }

  private CompletableFuture<InboundFrame> ask(
      String broker, OutboundRequest request, String description, Set<Integer> handledCodes) {
    // The route of all brokers supplies the address of a broker that only a stored row names.
    return brokers()
        .thenCompose(names -> wire.ask(broker, request, description, handledCodes))
        .thenApply(response -> {
          if (response.code() == ProtocolCodes.NOT_SUPPORTED) {
            throw unsupported("broker " + broker);
          }
          return response;
        });
  }

  private static ClientException unsupported(String server) {
    return Wire.unsupported(
        server
            + " does not support the outbox mode: it is Apache RocketMQ or an older EscrowMQ. Upgrade the server; the rows wait in the outbox table until then");
  }

  private static OutboundRequest request(int code, Lease lease) {
    return new OutboundRequest(code)
        .with("source", lease.source())
        .with("epoch", lease.epoch())
        .with("holder", lease.holder());
  }

  private static Position position(InboundFrame response) {
    return new Position(
        response.number("epoch"),
        response.field("holder"),
        response.number("sequence"),
        response.number("lastBatchSequence"),
        response.body().slice());
  }
}
