package io.escrowmq.saga.coordinator;

import io.escrowmq.spi.protocol.sagas.SagaDetails;
import io.escrowmq.spi.protocol.sagas.SagaEntry;
import io.escrowmq.spi.protocol.sagas.SagaStatus;
import io.escrowmq.spi.protocol.sagas.StepState;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The state of a saga as stored in its row, without its commands and replies. Only a {@link
 * SagaStateMachine} changes it. Not thread-safe.
 */
public final class SagaInstance {
  /** A time that is never reached. */
  public static final long NEVER = Long.MAX_VALUE;

  private static final int FAILING_THRESHOLD = 10;
  private static final int MAX_NOTES = 50;
  private static final int MAX_TEXT_LENGTH = 700;

  /** Services keep a step's row longer than its command is retained, which is at least a day. */
  private static final long MIN_ROW_LIFETIME_MS = Duration.ofDays(1).toMillis();

  final Origin origin;
  final List<StepProgress> steps;
  final Deque<SagaDetails.Note> notes = new ArrayDeque<>();
  final UndoState undo = new UndoState();
  Phase phase = Phase.DOING;
  long endedAtMs;

  /** The earliest time for which a timer is set. */
  long wakeAtMs = NEVER;

  SagaDetails.@Nullable Proposal proposal;

  /** Whether a conflicting start with the same key has been recorded. */
  boolean contradicted;

  /** Whether the start message had headers, which are then stored in the {@code PayloadStore}. */
  boolean hasHeaders;

  /** See {@link StartProperties#detailedEnd}. */
  boolean detailedEnd;

  /** The time of the last rewind that may have lost progress of this saga; 0 if there was none. */
  long rewoundAtMs;

  /**
   * The immutable part of a saga.
   *
   * @param secret the secret from which tokens and step ids are derived
   * @param digest the digest of the start message
   */
  record Origin(
      String id, String name, String key, String secret, String digest, long startedAtMs) {}

  /** The phase of a saga. The names are stored, and must not change. */
  enum Phase {
    DOING,
    CONFIRMING,
    UNDOING,
    COMPLETE,
    UNDONE
  }

  SagaInstance(Origin origin, List<StepProgress> steps) {
    this.origin = origin;
    this.steps = List.copyOf(steps);
  }

  public String id() {
    return origin.id();
  }

  /** Returns false for a row that only keeps messages until the saga's start arrives. */
  public boolean isStarted() {
    return !steps.isEmpty();
  }

  public List<SagaCancellation.Request> earlyCancellations() {
    return List.copyOf(undo.earlyCancellations);
  }

  /** Returns the topics of the steps that are not left out. */
  public List<String> stepTopics() {
    return steps.stream()
        .filter(it -> it.state != StepState.LEFT_OUT)
        .map(StepProgress::name)
        .toList();
  }

  public String stepName(int step) {
    return steps.get(step).name();
  }

  public int stepCount() {
    return steps.size();
  }

  /** Returns an upper bound of the size of the saga's row. */
  public int maxRowBytes() {
    int characters = 500 + 200 * steps.size() + undo.reason.length() + undo.cancelReason.length();
    for (SagaDetails.Note note : notes) {
      characters += 10 + note.step().length() + note.text().length();
    }
    for (SagaCancellation.Request request : undo.earlyCancellations) {
      characters += 2 + request.sender().length() + request.reason().length();
    }
    return 3
        * (characters
            + (proposal == null ? 0 : proposal.wish().answer().length() + MAX_TEXT_LENGTH));
  }

  public SagaStatus status() {
    boolean failing = false;
    for (StepProgress step : steps) {
      if (step.has(StepProgress.Mark.PARKED)) {
        return SagaStatus.PARKED;
      }
      failing |= step.failures >= FAILING_THRESHOLD && !step.has(StepProgress.Mark.PENDING);
    }
    return switch (phase) {
      case DOING, CONFIRMING -> failing ? SagaStatus.FAILING : SagaStatus.RUNNING;
      case UNDOING -> failing ? SagaStatus.FAILING : SagaStatus.TURNING_BACK;
      case COMPLETE -> SagaStatus.COMPLETE;
      case UNDONE -> SagaStatus.UNDONE;
    };
  }

  /** Returns the start time of an open saga, or the end time of an ended one. */
  public long listedAtMs() {
    return isOpen() ? origin.startedAtMs() : endedAtMs;
  }

  boolean isOpen() {
    return phase != Phase.COMPLETE && phase != Phase.UNDONE;
  }

  /**
   * Returns the action for a step that is due. A cancelled saga settles the step, which fences it,
   * so that a start which a restore replays has the same outcome. A restored saga may have
   * continued in the lost period, so it settles only the last steps that can refuse.
   */
  StepAction actionToRun(StepProgress step) {
    boolean settles =
        undo.isCancelled()
            && step.mayRefuse()
            && (!isRestored()
                || steps.stream()
                    .filter(it -> it.plan.stage() > step.plan.stage())
                    .noneMatch(it -> it.mayRefuse() && it.state != StepState.LEFT_OUT));
    return settles ? StepAction.SETTLE : StepAction.DO;
  }

  /** Whether the services may be further than the saga, which may even have ended already. */
  boolean isRestored() {
    return rewoundAtMs != 0;
  }

  /**
   * Whether a service may have cleaned a step's row in the lost period. The time since the rewind
   * does not count, because services keep the rows of open sagas.
   */
  boolean mayHaveCleanedRows() {
    return rewoundAtMs - origin.startedAtMs() > MIN_ROW_LIFETIME_MS;
  }

  List<StepProgress> nextRechecks() {
    return isRestored() && phase == Phase.DOING
        ? firstStage(steps.reversed(), StepProgress::needsRecheck)
        : List.of();
  }

  static List<StepProgress> firstStage(List<StepProgress> steps, Predicate<StepProgress> filter) {
    List<StepProgress> all = steps.stream().filter(filter).toList();
    return all.stream().filter(step -> step.plan.stage() == all.getFirst().plan.stage()).toList();
  }

  boolean hasPassedPivot() {
    return steps.stream()
        .anyMatch(
            it -> it.plan.place() != StepPlan.Place.BEFORE_PIVOT && it.state == StepState.DONE);
  }

  /**
   * Returns the steps that wait for a reply. All of them belong to one stage (a set of steps that
   * run in parallel).
   */
  List<StepProgress> pendingSteps() {
    return steps.stream().filter(StepProgress::isPending).toList();
  }

  void note(long nowMs, SagaDetails.Event event, String step, String text) {
    if (notes.size() == MAX_NOTES) {
      notes.removeFirst();
    }
    notes.add(new SagaDetails.Note(nowMs, event, step, truncate(text)));
  }

  static String truncate(String text) {
    return text.length() <= MAX_TEXT_LENGTH ? text : text.substring(0, MAX_TEXT_LENGTH) + "...";
  }

  /**
   * Returns the proposal that is valid at the given time. A proposal that was made before the clock
   * was set back is no longer valid.
   */
  Optional<SagaDetails.Proposal> proposalAt(long nowMs) {
    return Optional.ofNullable(proposal)
        .filter(it -> isOpen() && nowMs >= it.atMs() && nowMs < it.untilMs());
  }

  public SagaEntry entry() {
    List<SagaEntry.Step> views =
        steps.stream()
            .map(it ->
                new SagaEntry.Step(
                    it.name(),
                    it.plan.stage(),
                    it.plan.place() == StepPlan.Place.PIVOT,
                    it.state,
                    it.failures,
                    it.has(StepProgress.Mark.PENDING)))
            .toList();
    String why = undo.step.isEmpty() ? undo.reason : undo.step + ": " + undo.reason;
    return new SagaEntry(
        id(), origin.name(), origin.key(), status(), origin.startedAtMs(), endedAtMs, why, views);
  }

  public SagaDetails details(PayloadStore payloads, long nowMs) {
    List<SagaDetails.Payloads> views =
        steps.stream()
            .map(it ->
                new SagaDetails.Payloads(
                    beginning(payloads.find(PayloadStore.command(id(), it.number))),
                    beginning(payloads.find(PayloadStore.answer(id(), it.number))),
                    false))
            .toList();
    return new SagaDetails(entry(), views, List.copyOf(notes), proposalAt(nowMs));
  }

  private static String beginning(Optional<String> json) {
    return json.map(
            it -> it.substring(0, Math.min(it.length(), SagaDetails.MAX_PAYLOAD_CHARACTERS)))
        .orElse("");
  }
}
