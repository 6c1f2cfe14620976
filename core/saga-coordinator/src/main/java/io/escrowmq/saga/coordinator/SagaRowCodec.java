package io.escrowmq.saga.coordinator;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.protocol.sagas.SagaDetails;
import io.escrowmq.spi.protocol.sagas.SagaWish;
import io.escrowmq.spi.protocol.sagas.StepState;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes and decodes a saga as the value of a row ({@code docs/internals/formats/sagas.md}).
 * Stateless.
 */
public final class SagaRowCodec {
  private static final int VERSION = 1;

  private SagaRowCodec() {}

  public static byte[] write(SagaInstance saga) {
    ByteWriter out = new ByteWriter(512).int8(VERSION);
    SagaInstance.Origin origin = saga.origin;
    texts(out, origin.id(), origin.name(), origin.key(), origin.secret(), origin.digest());
    out.int64(origin.startedAtMs()).int8(saga.steps.size());
    saga.steps.forEach(step -> write(step, out));
    texts(out, saga.phase.name(), saga.undo.step, saga.undo.reason);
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
    writeExtension(saga, out);
    return out.toArray();
  }

  /**
   * Appends the optional fields. These come last, where a server of the first release ignores them,
   * so that such a server can still take over a shard during a rolling update.
   */
  private static void writeExtension(SagaInstance saga, ByteWriter out) {
    long explicitLimits = 0;
    long rechecked = 0;
    for (StepProgress step : saga.steps) {
      explicitLimits |= step.limitIsExplicit ? 1L << step.number : 0;
      rechecked |= step.rechecked ? 1L << step.number : 0;
    }
    boolean continues = saga.isRestored() || saga.undo.cause != null;
    if (saga.hasHeaders || saga.detailedEnd || explicitLimits != 0 || continues) {
      out.bool(saga.hasHeaders).bool(saga.detailedEnd).int64(explicitLimits);
    }
    if (continues) {
      writeRewindAndCause(saga, rechecked, out);
    }
  }

  private static void writeRewindAndCause(SagaInstance saga, long rechecked, ByteWriter out) {
    out.int64(saga.rewoundAtMs);
    if (saga.isRestored()) {
      out.int64(rechecked);
    }
    if (saga.undo.cause != null) {
      texts(out, saga.undo.cause.name(), saga.undo.cancelReason);
      out.bool(saga.undo.cancelledAtStart).int8(saga.undo.earlyCancellations.size());
      saga.undo.earlyCancellations.forEach(it -> texts(out, it.sender(), it.reason()));
    }
  }

  private static void readCause(SagaInstance saga, ByteReader in) {
    if (in.hasMore()) {
      saga.undo.cause = UndoCause.valueOf(in.modifiedUtf8());
      saga.undo.cancelReason = in.modifiedUtf8();
      saga.undo.cancelledAtStart = in.bool();
      saga.undo.earlyCancellations.addAll(
          in.list(
              in.uint8(), _ -> new SagaCancellation.Request(in.modifiedUtf8(), in.modifiedUtf8())));
      return;
    }
    saga.undo.cause = UndoCause.ofEarlierRelease(saga).orElse(null);
    saga.notes.stream()
        .filter(note -> note.event() == SagaDetails.Event.CANCELLED)
        .findFirst()
        .ifPresent(note -> {
          saga.undo.cancelReason = note.text();
          saga.undo.recordCause(UndoCause.CANCELLED);
        });
  }

  private static void readExtension(SagaInstance saga, ByteReader in) {
    saga.hasHeaders = in.bool();
    saga.detailedEnd = in.bool();
    long explicitLimits = in.int64();
    saga.rewoundAtMs = in.hasMore() ? in.int64() : 0;
    long rechecked = saga.isRestored() ? in.int64() : 0;
    for (StepProgress step : saga.steps) {
      step.rechecked = (rechecked & (1L << step.number)) != 0;
      step.limitIsExplicit = (explicitLimits & (1L << step.number)) != 0;
    }
  }

  private static void write(StepProgress step, ByteWriter out) {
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
   *
   * @throws IllegalStateException if a newer server wrote it in a newer format
   */
  public static SagaInstance read(byte[] row) {
    ByteReader in = ByteReader.ofRow("a saga", row);
    in.rowVersion(VERSION);
    SagaInstance.Origin origin =
        new SagaInstance.Origin(
            in.modifiedUtf8(),
            in.modifiedUtf8(),
            in.modifiedUtf8(),
            in.modifiedUtf8(),
            in.modifiedUtf8(),
            in.int64());
    List<StepProgress> steps = new ArrayList<>();
    for (int left = in.uint8(); left > 0; left--) {
      steps.add(step(steps.size(), in));
    }
    SagaInstance saga = new SagaInstance(origin, steps);
    saga.phase = SagaInstance.Phase.valueOf(in.modifiedUtf8());
    saga.undo.step = in.modifiedUtf8();
    saga.undo.reason = in.modifiedUtf8();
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
    if (in.hasMore()) {
      readExtension(saga, in);
    }
    readCause(saga, in);
    return saga;
  }

  private static StepProgress step(int number, ByteReader in) {
    StepPlan plan =
        new StepPlan(
            in.modifiedUtf8(),
            in.uint8(),
            StepPlan.Place.valueOf(in.modifiedUtf8()),
            in.bool(),
            in.int64());
    StepProgress step = new StepProgress(number, plan, StepState.valueOf(in.modifiedUtf8()));
    step.sinceMs = in.int64();
    step.sendAtMs = in.int64();
    step.failures = in.int32();
    step.marks.addAll(in.list(in.uint8(), _ -> StepProgress.Mark.valueOf(in.modifiedUtf8())));
    return step;
  }
}
