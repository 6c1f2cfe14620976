package io.escrowmq.outbox;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.ClientLogin;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.StoreIdentity;
import io.escrowmq.light.internal.outbox.OutboxBrokers;
import java.lang.reflect.Constructor;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Brokers in memory. Tests choose when requests arrive, and which responses are lost. */
final class FakeBrokers implements OutboxBrokers {
  private static final Position UNCLAIMED = new Position(0, "", 0, 0, ByteBuffer.allocate(0));

  volatile List<String> names = List.of("a");
  volatile int layout = FIRST_LAYOUT;
  final Set<String> down = Collections.synchronizedSet(new HashSet<>());
  final Set<String> missingTopics = Collections.synchronizedSet(new HashSet<>());
  final Set<String> deniedTopics = Collections.synchronizedSet(new HashSet<>());
  final Set<String> unavailableTopics = Collections.synchronizedSet(new HashSet<>());
  final Set<String> unwritableTopics = Collections.synchronizedSet(new HashSet<>());
  final Set<String> refusedBodies = Collections.synchronizedSet(new HashSet<>());
  final Set<String> throttledTopics = Collections.synchronizedSet(new HashSet<>());
  volatile Executor network = Runnable::run;
  volatile BooleanSupplier losesResponse = () -> false;
  volatile Report lastReport;
  volatile Resend resend;
  volatile long backupAgeMs;
  volatile String cluster = "first";
  volatile ClientLogin login = new ClientLogin(List.of("production:9876"), "");
  volatile boolean inApplication = true;
  volatile Optional<Boolean> sourceInUse = Optional.of(false);
  final Map<String, String> formerNames = new HashMap<>();
  volatile long keepSentMs;
  volatile Runnable beforeReconciliation = () -> {};
  final List<Loss> losses = Collections.synchronizedList(new ArrayList<>());

  private final Map<String, Position> positions = new HashMap<>();
  private final Map<String, CompletableFuture<Boolean>> waiting = new HashMap<>();
  private final Set<String> woken = new HashSet<>();
  private final List<Map.Entry<String, Message>> stored = new ArrayList<>();
  private final Set<Map.Entry<String, SentBatch>> batches = new HashSet<>();
  private final Map<String, Long> expiredBelow = new HashMap<>();

  /** Returns the action that takes all brokers back to their current state. */
  synchronized Runnable backup() {
    var savedPositions = Map.copyOf(positions);
    var savedMessages = List.copyOf(stored);
    var savedBatches = Set.copyOf(batches);
    return () -> {
      positions.clear();
      positions.putAll(savedPositions);
      stored.clear();
      stored.addAll(savedMessages);
      batches.clear();
      batches.addAll(savedBatches);
    };
  }

  /** Expires the records before each last batch. A broker takes any such sequence for stored. */
  synchronized void expireBatchRecords() {
    positions.forEach((key, position) -> expiredBelow.put(key, position.lastBatchSequence()));
  }

  synchronized List<Message> messages() {
    return stored.stream().map(Map.Entry::getValue).toList();
  }

  List<String> bodies() {
    return messages().stream().map(FakeBrokers::bodyOf).toList();
  }

  synchronized List<String> bodiesAt(String broker) {
    return stored.stream()
        .filter(it -> it.getKey().equals(broker))
        .map(it -> bodyOf(it.getValue()))
        .toList();
  }

  synchronized int positionCount() {
    return positions.size();
  }

  private static ClientException refusal(int code, String reason) {
    try {
      Constructor<ClientException> constructor =
          ClientException.class.getDeclaredConstructor(
              ClientException.Kind.class, int.class, String.class, Throwable.class);
      constructor.setAccessible(true);
      return constructor.newInstance(ClientException.Kind.REFUSED, code, reason, null);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("the client's exception has changed", e);
    }
  }

  private static String bodyOf(Message message) {
    return UTF_8.decode(message.body().duplicate()).toString();
  }

  @Override
  public ClientLogin login() {
    return login;
  }

  @Override
  public boolean isInApplication() {
    return inApplication;
  }

  @Override
  public CompletableFuture<String> clusterId() {
    return request(
        names.stream().filter(it -> !down.contains(it)).findFirst().orElse(names.get(0)),
        () -> cluster);
  }

  @Override
  public CompletableFuture<Optional<StoreIdentity>> store(String broker) {
    return CompletableFuture.completedFuture(
        Optional.of(new StoreIdentity(cluster, formerNames.getOrDefault(broker, broker), "", "")));
  }

  @Override
  public CompletableFuture<Optional<Boolean>> isInUse(
      String broker, Lease lease, long undecidedMs) {
    return request(broker, () -> sourceInUse);
  }

  /** Renames the only broker, which keeps its store. */
  synchronized void rename(String to) {
    String from = names.get(0);
    Map.copyOf(positions)
        .forEach((key, position) -> positions.put(to + key.substring(from.length()), position));
    Set.copyOf(batches).forEach(batch -> batches.add(Map.entry(to, batch.getValue())));
    formerNames.put(to, from);
    down.add(from);
    names = List.of(to);
  }

  @Override
  public CompletableFuture<List<String>> brokers() {
    return CompletableFuture.completedFuture(names);
  }

  /** With two brokers, the key "0" belongs to the first broker and the key "1" to the second. */
  @Override
  public CompletableFuture<Route> route(String topic) {
    List<String> all = names;
    int version = layout;
    return CompletableFuture.supplyAsync(
        () -> {
          if (missingTopics.contains(topic)) {
            throw refusal(ProtocolCodes.NO_TOPIC, "topic " + topic + " does not exist");
          }
          if (unwritableTopics.contains(topic)) {
            throw refusal(ProtocolCodes.NO_PERMISSION, "not writable");
          }
          if (unavailableTopics.contains(topic)) {
            throw new IllegalStateException("no route");
          }
          return new KeyRoute(all, version);
        },
        network);
  }

  private record KeyRoute(List<String> brokers, int version) implements Route {
    @Override
    public Target targetOf(String properties) {
      String key = PropertyCodec.find(properties, PropertyCodec.ORDERING_KEY).orElse("0");
      return new Target(brokers.get(Math.floorMod(key.hashCode(), brokers.size())), 0, version);
    }

    @Override
    public int queuesHash() {
      return brokers.hashCode();
    }
  }

  @Override
  public CompletableFuture<List<String>> acceptedTopics(List<String> topics) {
    return CompletableFuture.supplyAsync(
        () ->
            topics.stream()
                .filter(it -> !missingTopics.contains(it) && !deniedTopics.contains(it))
                .toList(),
        network);
  }

  @Override
  public CompletableFuture<Position> claim(String broker, Lease lease) {
    return request(
        broker,
        () -> {
          String key = broker + lease.source();
          Position before = positions.getOrDefault(key, UNCLAIMED);
          if (before.epoch() < lease.epoch() || before.isHeldBy(lease)) {
            positions.put(
                key,
                new Position(
                    lease.epoch(),
                    lease.holder(),
                    before.sequence() + 1,
                    before.lastBatchSequence(),
                    before.lastBatch()));
          }
          return positions.get(key);
        });
  }

  @Override
  public CompletableFuture<AppendResult> append(
      String broker, Lease lease, long sequence, ByteBuffer identity, List<Message> messages) {
    assertThat(
            messages.size() == 1
                || messages.stream().mapToInt(Message::sizeBytes).sum() <= MAX_BATCH_BYTES)
        .isTrue();
    return request(
        broker,
        () -> {
          Position position = positions.getOrDefault(broker + lease.source(), UNCLAIMED);
          if (!position.isHeldBy(lease) || position.sequence() != sequence) {
            return new Fenced(position);
          }
          List<Refusal> refusals = new ArrayList<>();
          for (int index = 0; index < messages.size(); index++) {
            if (messages.get(index).layout() != layout) {
              refusals.add(new Refusal(index, false, "stale layout"));
            } else if (refusedBodies.contains(bodyOf(messages.get(index)))) {
              refusals.add(new Refusal(index, true, "illegal body"));
            } else if (deniedTopics.contains(messages.get(index).topic())) {
              refusals.add(new Refusal(index, true, "user bank may not Pub"));
            } else if (throttledTopics.contains(messages.get(index).topic())) {
              refusals.add(new Refusal(index, false, "throttled"));
            }
          }
          if (!refusals.isEmpty()) {
            return new Refused(sequence, refusals);
          }
          messages.forEach(message -> stored.add(Map.entry(broker, message)));
          positions.put(
              broker + lease.source(),
              new Position(lease.epoch(), lease.holder(), sequence + 1, sequence, identity));
          batches.add(Map.entry(broker, SentBatch.of(lease.source(), sequence, identity)));
          batches.add(Map.entry(broker, new SentBatch(lease.source(), sequence, 0)));
          return new Stored(sequence + 1);
        });
  }

  @Override
  public CompletableFuture<Comparison> reconcile(
      String broker, Lease lease, Reconciliation request) {
    beforeReconciliation.run();
    return request(
        broker,
        () -> {
          Position position = positions.getOrDefault(broker + lease.source(), UNCLAIMED);

          if (!position.isHeldBy(lease) || position.sequence() != request.sequence()) {
            return NotCompared.FENCED;
          }
          keepSentMs = request.keepSentMs();
          losses.addAll(request.losses());
          return new Compared(
              request.batches().stream()
                  .map(it ->
                      it.sequence() >= expiredBelow.getOrDefault(broker + it.source(), 0L)
                          && !batches.contains(Map.entry(broker, it)))
                  .toList());
        });
  }

  /** A request whose response is lost fails at once, and may arrive much later. */
  private <T> CompletableFuture<T> request(String broker, Supplier<T> handler) {
    if (down.contains(broker)) {
      return CompletableFuture.failedFuture(new IllegalStateException("down"));
    }
    CompletableFuture<T> response =
        CompletableFuture.supplyAsync(
                () -> {
                  synchronized (this) {
                    return handler.get();
                  }
                },
                network)
            .thenApplyAsync(result -> result, network);
    return losesResponse.getAsBoolean()
        ? CompletableFuture.failedFuture(new IllegalStateException("timeout"))
        : response;
  }

  @Override
  public CompletableFuture<Reported> report(String broker, Lease lease, Report report) {
    lastReport = report;
    return CompletableFuture.completedFuture(
        new Reported(Optional.ofNullable(resend), backupAgeMs));
  }

  @Override
  public synchronized void wake(String source) {
    CompletableFuture<Boolean> relay = waiting.remove(source);
    if (relay == null) {
      woken.add(source);
    } else {
      relay.complete(true);
    }
  }

  @Override
  public synchronized CompletableFuture<Boolean> awaitWake(
      String broker, Lease lease, Duration wait) {
    return woken.remove(lease.source())
        ? CompletableFuture.completedFuture(true)
        : waiting.computeIfAbsent(lease.source(), source -> new CompletableFuture<>());
  }
}
