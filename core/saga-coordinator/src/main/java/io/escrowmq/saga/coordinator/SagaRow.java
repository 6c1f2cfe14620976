package io.escrowmq.saga.coordinator;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.protocol.sagas.SagaDetails;
import io.escrowmq.spi.protocol.sagas.SagaWish;
import io.escrowmq.spi.protocol.sagas.StepState;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes and decodes a saga as the value of a row ({@code docs/formats/sagas.md}). Stateless.
 */
public final class SagaRow {
  private static final int VERSION = 1;

  private SagaRow() {}

  public static byte[] write(Saga saga) {
    ByteWriter out = new ByteWriter(512).int8(VERSION);
    Saga.Origin origin = saga.origin;
    texts(out, origin.id(), origin.name(), origin.key(), origin.secret(), origin.digest());
    out.int64(origin.startedAtMs()).int8(saga.steps.size());
    saga.steps.forEach(step -> write(step, out));
    texts(out, saga.phase.name(), saga.causeStep, saga.cause);
    out.int64(saga.endedAtMs).int64(saga.wakeAtMs).bool(saga.contradicted).int8(saga.notes.size());
    for (SagaDetails.Note note : saga.notes) {
      out.int64(note.atMs());
      texts(out, note.event().name(), note.step(), note.text());
    }
    SagaDetails.Proposal proposal = saga.proposal;
    out.bool(proposal != null);
    if (proposal != null) {
      SagaWish wish = proposal.wish();
      texts(
          out,
          wish.kind().name(),
          wish.step(),
          wish.answer(),
          proposal.operator(),
          proposal.reason());
      out.int64(proposal.atMs()).int64(proposal.untilMs());
    }
    return out.toArray();
  }

  private static void write(Step step, ByteWriter out) {
    out.modifiedUtf8(step.name()).int8(step.plan.stage()).modifiedUtf8(step.plan.place().name());
    out.bool(step.plan.composed()).int64(step.plan.withinMs()).modifiedUtf8(step.state.name());
    out.int64(step.sinceMs).int64(step.sendAtMs).int32(step.failures).int8(step.marks.size());
    step.marks.forEach(mark -> out.modifiedUtf8(mark.name()));
  }

  private static void texts(ByteWriter out, String... texts) {
    for (String text : texts) {
      out.modifiedUtf8(text);
    }
  }

  /**
   * Reads a row that {@link #write} wrote.
   * @throws IllegalStateException if a newer server wrote it in a newer format
   */
  public static Saga read(byte[] row) {
    ByteReader in = ByteReader.ofRow("a saga", row);
    in.rowVersion(VERSION);
    Saga.Origin origin =
        new Saga.Origin(
            in.modifiedUtf8(),
            in.modifiedUtf8(),
            in.modifiedUtf8(),
            in.modifiedUtf8(),
            in.modifiedUtf8(),
            in.int64());
    List<Step> steps = new ArrayList<>();
    for (int left = in.uint8(); left > 0; left--) {
      steps.add(step(steps.size(), in));
    }
    Saga saga = new Saga(origin, steps);
    saga.phase = Saga.Phase.valueOf(in.modifiedUtf8());
    saga.causeStep = in.modifiedUtf8();
    saga.cause = in.modifiedUtf8();
    saga.endedAtMs = in.int64();
    saga.wakeAtMs = in.int64();
    saga.contradicted = in.bool();
    for (int left = in.uint8(); left > 0; left--) {
      saga.notes.add(
          new SagaDetails.Note(
              in.int64(),
              SagaDetails.Event.valueOf(in.modifiedUtf8()),
              in.modifiedUtf8(),
              in.modifiedUtf8()));
    }
    if (in.bool()) {
      SagaWish wish =
          new SagaWish(
              SagaWish.Kind.valueOf(in.modifiedUtf8()), in.modifiedUtf8(), in.modifiedUtf8());
      saga.proposal =
          new SagaDetails.Proposal(
              wish, in.modifiedUtf8(), in.modifiedUtf8(), in.int64(), in.int64());
    }
    return saga;
  }

  private static Step step(int number, ByteReader in) {
    StepPlan plan =
        new StepPlan(
            in.modifiedUtf8(),
            in.uint8(),
            StepPlan.Place.valueOf(in.modifiedUtf8()),
            in.bool(),
            in.int64());
    Step step = new Step(number, plan, StepState.valueOf(in.modifiedUtf8()));
    step.sinceMs = in.int64();
    step.sendAtMs = in.int64();
    step.failures = in.int32();
    step.marks.addAll(in.list(in.uint8(), _ -> Step.Mark.valueOf(in.modifiedUtf8())));
    return step;
  }
}
