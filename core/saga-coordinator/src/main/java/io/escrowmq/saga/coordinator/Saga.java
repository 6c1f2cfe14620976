package io.escrowmq.saga.coordinator;

import io.escrowmq.spi.protocol.sagas.SagaDetails;
import io.escrowmq.spi.protocol.sagas.SagaEntry;
import io.escrowmq.spi.protocol.sagas.SagaStatus;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A saga without its commands and answers: what its row has. Only a {@link Turn} changes it. For
 * one thread at a time.
 */
public final class Saga {
  /** A time that does not come. */
  public static final long NEVER = Long.MAX_VALUE;

  private static final int FAILING_FROM = 10;
  private static final int MOST_NOTES = 50;
  private static final int LONGEST_TEXT = 700;

  final Origin origin;
  final List<Step> steps;
  final Deque<SagaDetails.Note> notes = new ArrayDeque<>();
  Phase phase = Phase.DOING;
  long endedAtMs;

  /** The earliest time for which it has a timer. */
  long wakeAtMs = NEVER;

  /** At which it turned back, and why; both empty if it did not. */
  String causeStep = "";

  String cause = "";
  SagaDetails.@Nullable Proposal proposal;

  /** Whether it is on record that another start had its key. */
  boolean contradicted;

  /**
   * What never changes.
   *
   * @param secret of which tokens and the ids of steps are made
   * @param digest of its start
   */
  record Origin(
      String id, String name, String key, String secret, String digest, long startedAtMs) {}

  /** The names are stored. */
  enum Phase {
    DOING,
    CONFIRMING,
    UNDOING,
    COMPLETE,
    UNDONE
  }

  Saga(Origin origin, List<Step> steps) {
    this.origin = origin;
    this.steps = List.copyOf(steps);
  }

  public String id() {
    return origin.id();
  }

  public int stepCount() {
    return steps.size();
  }

  /** An estimate from above of the size of its row. */
  public int mostRowBytes() {
    int characters = 500 + 200 * steps.size() + cause.length();
    for (SagaDetails.Note note : notes) {
      characters += 10 + note.step().length() + note.text().length();
    }
    return 3
        * (characters + (proposal == null ? 0 : proposal.wish().answer().length() + LONGEST_TEXT));
  }

  public SagaStatus status() {
    boolean failing = false;
    for (Step step : steps) {
      if (step.has(Step.Mark.PARKED)) {
        return SagaStatus.PARKED;
      }
      failing |= step.failures >= FAILING_FROM;
    }
    return switch (phase) {
      case DOING, CONFIRMING -> failing ? SagaStatus.FAILING : SagaStatus.RUNNING;
      case UNDOING -> failing ? SagaStatus.FAILING : SagaStatus.TURNING_BACK;
      case COMPLETE -> SagaStatus.COMPLETE;
      case UNDONE -> SagaStatus.UNDONE;
    };
  }

  /** When it started, or once it has ended, when that was. */
  public long listedAtMs() {
    return isOpen() ? origin.startedAtMs() : endedAtMs;
  }

  boolean isOpen() {
    return phase != Phase.COMPLETE && phase != Phase.UNDONE;
  }

  /** The steps that wait for an answer; all are of one stage. */
  List<Step> asked() {
    return steps.stream().filter(Step::isAsked).toList();
  }

  void note(long nowMs, SagaDetails.Event event, String step, String text) {
    if (notes.size() == MOST_NOTES) {
      notes.removeFirst();
    }
    notes.add(new SagaDetails.Note(nowMs, event, step, cut(text)));
  }

  static String cut(String text) {
    return text.length() <= LONGEST_TEXT ? text : text.substring(0, LONGEST_TEXT) + "...";
  }

  /** One that was made by a clock which has been put back since counts no more. */
  Optional<SagaDetails.Proposal> proposalAt(long nowMs) {
    return Optional.ofNullable(proposal)
        .filter(it -> isOpen() && nowMs >= it.atMs() && nowMs < it.untilMs());
  }

  public SagaEntry entry() {
    List<SagaEntry.Step> told =
        steps.stream()
            .map(it ->
                new SagaEntry.Step(
                    it.name(),
                    it.plan.stage(),
                    it.plan.place() == StepPlan.Place.PIVOT,
                    it.state,
                    it.failures))
            .toList();
    String why = causeStep.isEmpty() ? cause : causeStep + ": " + cause;
    return new SagaEntry(
        id(), origin.name(), origin.key(), status(), origin.startedAtMs(), endedAtMs, why, told);
  }

  public SagaDetails details(Payloads payloads, long nowMs) {
    List<SagaDetails.Payloads> told =
        steps.stream()
            .map(it ->
                new SagaDetails.Payloads(
                    beginning(payloads.find(Payloads.command(id(), it.number))),
                    beginning(payloads.find(Payloads.answer(id(), it.number))),
                    false))
            .toList();
    return new SagaDetails(entry(), told, List.copyOf(notes), proposalAt(nowMs));
  }

  private static String beginning(Optional<String> json) {
    return json.map(it -> it.substring(0, Math.min(it.length(), SagaDetails.MOST_CHARACTERS)))
        .orElse("");
  }
}
