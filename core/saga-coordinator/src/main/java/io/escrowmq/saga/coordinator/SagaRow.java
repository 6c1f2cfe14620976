package io.escrowmq.saga.coordinator;

import io.escrowmq.spi.protocol.sagas.SagaDetails;
import io.escrowmq.spi.protocol.sagas.SagaWish;
import io.escrowmq.spi.protocol.sagas.StepState;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** A saga as the value of a row ({@code docs/formats/sagas.md}). Stateless. */
public final class SagaRow {
  private static final int VERSION = 1;

  private SagaRow() {}

  public static void write(Saga saga, DataOutputStream out) throws IOException {
    out.writeByte(VERSION);
    Saga.Origin origin = saga.origin;
    texts(out, origin.id(), origin.name(), origin.key(), origin.secret(), origin.digest());
    out.writeLong(origin.startedAtMs());
    out.writeByte(saga.steps.size());
    for (Step step : saga.steps) {
      write(step, out);
    }
    texts(out, saga.phase.name(), saga.causeStep, saga.cause);
    out.writeLong(saga.endedAtMs);
    out.writeLong(saga.wakeAtMs);
    out.writeBoolean(saga.contradicted);
    out.writeByte(saga.notes.size());
    for (SagaDetails.Note note : saga.notes) {
      out.writeLong(note.atMs());
      texts(out, note.event().name(), note.step(), note.text());
    }
    SagaDetails.Proposal proposal = saga.proposal;
    out.writeBoolean(proposal != null);
    if (proposal != null) {
      SagaWish wish = proposal.wish();
      texts(
          out,
          wish.kind().name(),
          wish.step(),
          wish.answer(),
          proposal.operator(),
          proposal.reason());
      out.writeLong(proposal.atMs());
      out.writeLong(proposal.untilMs());
    }
  }

  private static void write(Step step, DataOutputStream out) throws IOException {
    out.writeUTF(step.name());
    out.writeByte(step.plan.stage());
    out.writeUTF(step.plan.place().name());
    out.writeBoolean(step.plan.composed());
    out.writeLong(step.plan.withinMs());
    out.writeUTF(step.state.name());
    out.writeLong(step.sinceMs);
    out.writeLong(step.sendAtMs);
    out.writeInt(step.failures);
    out.writeByte(step.marks.size());
    for (Step.Mark mark : step.marks) {
      out.writeUTF(mark.name());
    }
  }

  private static void texts(DataOutputStream out, String... texts) throws IOException {
    for (String text : texts) {
      out.writeUTF(text);
    }
  }

  /**
   * Reads what {@link #write} wrote.
   *
   * @throws IllegalStateException if a newer server wrote it in another way
   */
  public static Saga read(DataInputStream in) throws IOException {
    int version = in.readUnsignedByte();
    if (version > VERSION) {
      throw new IllegalStateException(
          "a saga was stored by a newer server (format " + version + "); start that version");
    }
    Saga.Origin origin =
        new Saga.Origin(
            in.readUTF(), in.readUTF(), in.readUTF(), in.readUTF(), in.readUTF(), in.readLong());
    List<Step> steps = new ArrayList<>();
    for (int left = in.readUnsignedByte(); left > 0; left--) {
      steps.add(step(steps.size(), in));
    }
    Saga saga = new Saga(origin, steps);
    saga.phase = Saga.Phase.valueOf(in.readUTF());
    saga.causeStep = in.readUTF();
    saga.cause = in.readUTF();
    saga.endedAtMs = in.readLong();
    saga.wakeAtMs = in.readLong();
    saga.contradicted = in.readBoolean();
    for (int left = in.readUnsignedByte(); left > 0; left--) {
      saga.notes.add(
          new SagaDetails.Note(
              in.readLong(), SagaDetails.Event.valueOf(in.readUTF()), in.readUTF(), in.readUTF()));
    }
    if (in.readBoolean()) {
      SagaWish wish = new SagaWish(SagaWish.Kind.valueOf(in.readUTF()), in.readUTF(), in.readUTF());
      saga.proposal =
          new SagaDetails.Proposal(wish, in.readUTF(), in.readUTF(), in.readLong(), in.readLong());
    }
    return saga;
  }

  private static Step step(int number, DataInputStream in) throws IOException {
    StepPlan plan =
        new StepPlan(
            in.readUTF(),
            in.readUnsignedByte(),
            StepPlan.Place.valueOf(in.readUTF()),
            in.readBoolean(),
            in.readLong());
    Step step = new Step(number, plan, StepState.valueOf(in.readUTF()));
    step.sinceMs = in.readLong();
    step.sendAtMs = in.readLong();
    step.failures = in.readInt();
    for (int left = in.readUnsignedByte(); left > 0; left--) {
      step.marks.add(Step.Mark.valueOf(in.readUTF()));
    }
    return step;
  }
}
