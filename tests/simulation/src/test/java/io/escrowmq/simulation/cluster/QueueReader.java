package io.escrowmq.simulation.cluster;

import io.escrowmq.broker.MessageBroker;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.simulation.threads.SimulatedProcess;
import io.escrowmq.spi.protocol.ProgressReport;
import io.escrowmq.spi.protocol.ProgressReport.Entry;
import io.escrowmq.spi.protocol.ProgressReport.Outcome;
import io.escrowmq.spi.protocol.ProgressReport.Result;
import io.escrowmq.spi.protocol.ProgressReport.Status;
import io.escrowmq.spi.protocol.ProgressReport.Step;
import io.escrowmq.spi.protocol.PullAnswer;
import io.escrowmq.spi.protocol.PullAnswer.Flag;
import io.escrowmq.spi.protocol.PullRequest;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.protocol.positions.ConsumerPosition;
import io.escrowmq.spi.protocol.readers.ReaderOptions;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.QueueId;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** A consumer's messages of one queue. Follows the reader's rules of {@code key-order.md}. */
final class QueueReader {
  private static final int MAX_PAUSE_MS = 300;
  private static final int LONG_CALL_MS = 1_000;
  private static final int MAX_DELAY_MS = 1_500;

  private final KeyedSubscription.Settings settings;
  private final QueueId queue;
  private final ReaderOptions options;
  private final ConsumerConnection connection;
  private final KeyedListener listener;
  private final CallGate gate;
  private final SimulatedProcess process;

  /** The messages that are unfinished or have an unreported lease, in the order of arrival. */
  private final Map<Long, Call> calls = new LinkedHashMap<>();

  private final SortedMap<Long, Entry> unsent = new TreeMap<>();
  private final Set<String> busyKeys = new HashSet<>();

  /** The keys whose messages in the next response must not start. */
  private final Set<String> stoppedKeys = new HashSet<>();

  private State state;
  private List<Entry> inFlight = List.of();
  private String incarnation = "";
  private long nextOffset;
  private long sentBackUntil;
  private long lastStarted = -1;
  private long finishedUntil = ProgressReport.NO_POSITION;
  private long checkpointedUntil = ProgressReport.NO_POSITION;
  private long reportedUntil = ProgressReport.NO_POSITION;
  private long sequence;
  private long leasedResponses;

  private enum State {
    ACQUIRING,
    READING,
    RELEASING,
    /** The reader has only leases. */
    ENDED
  }

  private static final class Call {
    private final Message message;
    private final long fetchedAtMs;
    private boolean alone;
    private boolean leased;
    private boolean confirmed;
    private boolean started;
    private boolean finished;
    private long renewAtMs = Long.MAX_VALUE;

    Call(Message message, long fetchedAtMs) {
      this.message = message;
      this.fetchedAtMs = fetchedAtMs;
    }

    long offset() {
      return message.queueOffset();
    }

    String key() {
      return keyOf(message);
    }
  }

  private record Pulled(List<Message> messages, long next, Set<Flag> flags, String incarnation) {
    static final Pulled MOVED = new Pulled(List.of(), 0, Set.of(Flag.REVOKED), "");

    @Override
    public String toString() {
      return messages.stream().map(Message::queueOffset).toList()
          + " "
          + new TreeSet<>(flags)
          + ", next "
          + next;
    }
  }

  QueueReader(
      KeyedSubscription.Settings settings,
      QueueId queue,
      ReaderOptions options,
      ConsumerConnection connection,
      KeyedListener listener,
      CallGate gate) {
    this.settings = settings;
    this.queue = queue;
    this.options = options;
    this.connection = connection;
    this.listener = listener;
    this.gate = gate;
    this.process = connection.process();
    this.state = pulls() ? State.ACQUIRING : State.ENDED;
  }

  static String keyOf(Message message) {
    return MessageProperties.find(message.propertiesText(), PropertyNames.ORDERING_KEY)
        .orElseThrow();
  }

  static long anyDelayMs(SimulatedProcess process) {
    return process.random().nextInt(1, MAX_DELAY_MS);
  }

  void start() {
    repeat("reports", () -> !pulls() || !hasEnded() || hasWork(), this::reportProgress);
    repeat("pulls", () -> !hasEnded(), this::fetch);
  }

  private void repeat(String thread, BooleanSupplier condition, Runnable round) {
    process.start(
        thread,
        () -> {
          while (listener.isActive() && condition.getAsBoolean()) {
            round.run();
            process.sleepMs(process.random().nextInt(1, MAX_PAUSE_MS));
          }
        });
  }

  private boolean pulls() {
    return settings.receiving() == Receiving.PULL;
  }

  private boolean hasWork() {
    return !calls.isEmpty() || !unsent.isEmpty();
  }

  boolean hasEnded() {
    return state == State.ENDED;
  }

  boolean mayFetch() {
    return Stream.concat(unsent.values().stream(), inFlight.stream())
        .noneMatch(it -> stopsKey(it.outcome()));
  }

  void beforeFetch() {
    stoppedKeys.clear();
  }

  private boolean stopsKey(Outcome outcome) {
    return switch (outcome) {
      case FAILED, RETURNED -> true;
      case DEAD -> settings.rules().keyWaits();
      case RUNNING, ALONE, DONE -> false;
    };
  }

  private void fetch() {
    if (state == State.ACQUIRING) {
      acquire();
    } else if (state == State.READING && mayFetch()) {
      beforeFetch();
      long fetchedAtMs = process.nowMs();
      ConsumerPosition from = positionAt(nextOffset);
      var counted =
          new ReaderOptions(
              options.order(),
              options.maxPerKey(),
              options.id(),
              options.leaseMs(),
              leasedResponses);
      connection.request(it -> pull(it, from, counted)).ifPresent(it -> onPulled(it, fetchedAtMs));
    }
  }

  private void acquire() {
    ProgressReport report = report(Step.ACQUIRE, ProgressReport.NO_POSITION, List.of());
    connection
        .request(broker -> {
          broker.offsets().committed(settings.group(), queue, true);
          return Map.entry(
              broker.consuming().report(report), broker.offsets().positions().incarnation());
        })
        .ifPresent(response -> {
          Result result = response.getKey();
          record("acquired", result);
          if (result.status() == Status.REVOKED) {
            end(State.ENDED);
          } else if (result.status() == Status.ACCEPTED) {
            incarnation = response.getValue();
            nextOffset = result.position();
            sentBackUntil = nextOffset;
            AtomicBoolean checkpointed = new AtomicBoolean();
            listener.afterCheckpoint(() -> checkpointed.set(true));
            process.await(() -> checkpointed.get() || !listener.isActive(), Long.MAX_VALUE);
            state = State.READING;
          }
        });
  }

  private ConsumerPosition positionAt(long offset) {
    return new ConsumerPosition(
        connection.connection().id(), settings.group(), queue, offset, incarnation, sentBackUntil);
  }

  private Pulled pull(MessageBroker broker, ConsumerPosition from, ReaderOptions reader) {
    if (broker.offsets().positions().correction(from).isPresent()) {
      return Pulled.MOVED;
    }
    PullRequest request =
        new PullRequest(
            connection.connection(),
            connection.connection().id(),
            settings.group(),
            queue,
            from.offset(),
            KeyedSubscription.BATCH_SIZE,
            Integer.MAX_VALUE,
            OptionalLong.empty(),
            KeyedSubscription.WAIT_MS,
            Optional.of(GroupReaders.everything(queue.topic())),
            1,
            reader);
    try (PullAnswer answer = BrokerExceptions.await(broker.consuming().pull(request))) {
      return answer.status() == PullAnswer.Status.OFFSET_MOVED
          ? Pulled.MOVED
          : new Pulled(
              answer.messages().stream().map(Message::copy).toList(),
              answer.nextOffset(),
              answer.flags(),
              broker.offsets().positions().incarnation());
    }
  }

  private void onPulled(Pulled pulled, long fetchedAtMs) {
    boolean leased = pulled.flags().contains(Flag.LEASED);
    if (!pulled.messages().isEmpty() || !pulled.flags().isEmpty()) {
      record("pulled", pulled);
    }
    if (state != State.READING) {
      pulled.messages().stream().filter(_ -> leased).forEach(this::giveBack);
    } else if (pulled.flags().contains(Flag.REVOKED)) {
      end(State.ENDED);
    } else {
      nextOffset = pulled.next();
      leasedResponses += leased ? 1 : 0;
      incarnation = pulled.incarnation();
      sentBackUntil = pulled.flags().contains(Flag.RECORDED) ? nextOffset : sentBackUntil;
      boolean alone = pulled.flags().contains(Flag.ALONE);
      pulled.messages().forEach(it -> accept(it, leased, alone, fetchedAtMs));
    }
  }

  void accept(Message message, boolean leased, boolean alone, long fetchedAtMs) {
    listener.onDelivered(message, options.id(), fetchedAtMs);
    if (stoppedKeys.contains(keyOf(message)) && !calls.containsKey(message.queueOffset())) {
      giveBack(message);
      return;
    }
    Call call = calls.computeIfAbsent(message.queueOffset(), _ -> new Call(message, fetchedAtMs));
    call.alone |= alone && !call.started;
    if (leased) {
      call.leased = true;
      call.renewAtMs = fetchedAtMs + KeyedSubscription.LEASE_MS / 3;
    }
    if (busyKeys.add(call.key())) {
      process.start("calls", () -> runKey(call.key()));
    }
  }

  private void runKey(String key) {
    while (listener.isActive() && !unstarted(key).isEmpty()) {
      Call call = unstarted(key).getFirst();
      gate.run(call.alone, () -> run(call));
    }
    busyKeys.remove(key);
  }

  private List<Call> unstarted(String key) {
    return calls.values().stream().filter(it -> !it.started && it.key().equals(key)).toList();
  }

  private boolean has(Call call) {
    return listener.isActive() && calls.containsValue(call);
  }

  private void run(Call call) {
    if (call.alone && has(call)) {
      listener.onAlone(call.message);
      call.confirmed = false;
      renew(call, Outcome.ALONE);
      process.await(() -> call.confirmed || !has(call), Long.MAX_VALUE);
    }
    if (has(call)) {
      call.started = true;
      call.renewAtMs = Math.min(call.renewAtMs, process.nowMs() + LONG_CALL_MS);
      lastStarted = Math.max(lastStarted, call.offset());
      boolean exhausted = call.message.reconsumeTimes() >= settings.rules().maxAttempts();
      finish(call, exhausted ? Outcome.FAILED : listener.call(call.message, call.fetchedAtMs));
    }
  }

  private void finish(Call call, Outcome outcome) {
    call.finished = true;
    if (outcome != Outcome.DONE) {
      calls.remove(call.offset());
      unsent.put(call.offset(), entry(outcome, call.message, anyDelayMs(process)));
      if (stopsKey(outcome)) {
        stop(call.key());
      }
    } else if (call.leased) {
      listener.afterCheckpoint(() -> {
        calls.remove(call.offset());
        unsent.put(call.offset(), entry(outcome, call.message, 0));
      });
    } else {
      calls.remove(call.offset());
    }
  }

  private void stop(String key) {
    stoppedKeys.add(key);
    unstarted(key).forEach(this::giveBack);
  }

  private void giveBack(Call call) {
    calls.remove(call.offset());
    unsent.remove(call.offset());
    giveBack(call.message);
  }

  private void giveBack(Message message) {
    if (!calls.containsKey(message.queueOffset())) {
      unsent.putIfAbsent(message.queueOffset(), entry(Outcome.RETURNED, message, 0));
    }
  }

  private void renew(Call call, Outcome outcome) {
    call.leased = true;
    call.renewAtMs = process.nowMs() + KeyedSubscription.LEASE_MS / 3;
    unsent.merge(
        call.offset(),
        entry(outcome, call.message, 0),
        (earlier, later) -> outcome == Outcome.ALONE ? later : earlier);
  }

  private static Entry entry(Outcome outcome, Message message, long delayMs) {
    return new Entry(
        outcome, message.queueOffset(), keyOf(message), delayMs, ConsumerFailure.UNKNOWN);
  }

  /** Begins the handover. A reader that is still acquiring its queue needs a later call. */
  void release() {
    if (state == State.READING) {
      calls.values().stream().filter(it -> it.started).forEach(it -> it.renewAtMs = 0);
      end(State.RELEASING);
    }
  }

  private void end(State next) {
    state = next;
    for (Call call : calls.values().stream().filter(it -> !it.started).toList()) {
      if (call.leased || (next == State.RELEASING && call.offset() < lastStarted)) {
        giveBack(call);
      } else {
        calls.remove(call.offset());
        nextOffset = Math.min(nextOffset, call.offset());
      }
    }
  }

  private void renewLeases() {
    for (Call call : List.copyOf(calls.values())) {
      if (process.nowMs() >= call.renewAtMs && has(call)) {
        boolean running = call.started && !call.finished;
        renew(call, call.alone && running ? Outcome.ALONE : Outcome.RUNNING);
        // A reader may free its memory of the messages behind a long call.
        if (running && process.oneIn(2)) {
          stop(call.key());
        }
      }
    }
  }

  private void reportProgress() {
    renewLeases();
    if (state == State.READING || state == State.RELEASING) {
      advancePosition();
      if (state == State.RELEASING && checkpointedUntil == finishedUntil) {
        send(Step.RELEASE, checkpointedUntil);
      } else if (!unsent.isEmpty() || checkpointedUntil > reportedUntil) {
        send(Step.CONTINUE, checkpointedUntil);
      }
    } else if (!unsent.isEmpty()) {
      send(Step.LEASES, ProgressReport.NO_POSITION);
    }
  }

  private void advancePosition() {
    long position =
        calls.values().stream()
            .filter(it -> !it.leased)
            .mapToLong(Call::offset)
            .reduce(nextOffset, Math::min);
    if (position > finishedUntil) {
      finishedUntil = position;
      listener.afterCheckpoint(() -> checkpointedUntil = Math.max(checkpointedUntil, position));
    }
  }

  private ProgressReport report(Step step, long position, List<Entry> entries) {
    return new ProgressReport(
        connection.connection(),
        settings.group(),
        queue,
        options,
        step,
        sequence,
        position,
        settings.rules(),
        entries);
  }

  /** Repeats one report until it has a response. */
  private void send(Step step, long position) {
    sequence++;
    inFlight = List.copyOf(unsent.values());
    unsent.clear();
    if (inFlight.stream().anyMatch(it -> it.outcome() != Outcome.DONE)) {
      sentBackUntil = Math.max(sentBackUntil, inFlight.getLast().offset() + 1);
    }
    ProgressReport report = report(step, position, inFlight);
    ConsumerPosition at =
        positionAt(
            step == Step.LEASES
                ? ProgressReport.NO_POSITION
                : inFlight.stream().mapToLong(it -> it.offset() + 1).reduce(position, Math::max));
    long sentAtMs = process.nowMs();
    record(
        inFlight.isEmpty() ? "committing" : "reporting",
        "%s %d at %d %s"
            .formatted(
                step,
                sequence,
                position,
                inFlight.stream().map(it -> it.offset() + " " + it.outcome()).toList()));
    Optional<Result> result = Optional.empty();
    while (result.isEmpty() && listener.isActive()) {
      result = connection.request(it -> apply(it, report, at));
    }
    result.ifPresent(it -> onReported(report, it, sentAtMs));
    inFlight = List.of();
  }

  private static Result apply(MessageBroker broker, ProgressReport report, ConsumerPosition at) {
    return at.offset() >= 0 && broker.offsets().positions().correction(at).isPresent()
        ? new Result(
            Status.REVOKED,
            ProgressReport.NO_POSITION,
            report.entries().stream().map(Entry::offset).toList())
        : broker.consuming().report(report);
  }

  private void onReported(ProgressReport report, Result result, long sentAtMs) {
    record("reported", result);
    reportedUntil = report.position();
    if (report.step() == Step.RELEASE
        || (report.step() == Step.CONTINUE && result.status() == Status.REVOKED)) {
      end(State.ENDED);
    }
    for (Entry entry : report.entries()) {
      Call call = calls.get(entry.offset());
      if (call != null && Set.of(Outcome.RUNNING, Outcome.ALONE).contains(entry.outcome())) {
        onRenewed(call, entry, !result.stale().contains(entry.offset()), sentAtMs);
      }
    }
  }

  private void onRenewed(Call call, Entry entry, boolean held, long sentAtMs) {
    if (!held) {
      call.renewAtMs = Long.MAX_VALUE;
      stop(call.key());
      return;
    }
    call.confirmed |= entry.outcome() == Outcome.ALONE;
    if (call.started) {
      listener.onLeased(call.message, options.id(), sentAtMs, () -> !call.finished);
    }
  }

  private void record(String kind, Object details) {
    connection.record(kind, queue + " " + details + " as " + options.id());
  }
}
