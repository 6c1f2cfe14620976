package io.escrowmq.simulation.steps;

import io.escrowmq.archive.ArchiveAdmin;
import io.escrowmq.archive.ArchivedTopic;
import io.escrowmq.simulation.driver.Answers;
import io.escrowmq.simulation.driver.ApplicationClient;
import io.escrowmq.simulation.driver.Configuration;
import io.escrowmq.simulation.driver.Reaction;
import io.escrowmq.simulation.driver.SimulatedBroker;
import io.escrowmq.simulation.model.Draft;
import io.escrowmq.simulation.model.GroupSpec;
import io.escrowmq.simulation.model.Invariant;
import io.escrowmq.simulation.model.SentMessage;
import io.escrowmq.simulation.model.TopicModel;
import io.escrowmq.simulation.nodes.Engine;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** Time, background work, faults, and the operations on whole stores. */
final class StorageSteps {
  /** Each ends another period: a retry's delay, a lease, the engine's and a topic's retention. */
  private static final List<Duration> WAITS =
      Stream.of("PT20S", "PT20S", "PT2M", "PT2M", "PT15M", "PT15M", "PT2H")
          .map(Duration::parse)
          .toList();

  static final List<StepKind> KINDS =
      List.of(
          StepKind.of(Wait.class, 8, c -> new Wait(c.of(WAITS))).always(),
          StepKind.of(Archive.class, 6, _ -> new Archive())
              .onlyWith(Configuration::archive)
              .always(),
          StepKind.of(DropFromArchive.class, 1, c -> new DropFromArchive(c.topic()))
              .onlyWith(Configuration::archive),
          StepKind.of(VerifyArchive.class, 1, c -> new VerifyArchive(c.topic()))
              .onlyWith(Configuration::archive),
          StepKind.of(BucketOutage.class, 3, c -> new BucketOutage(c.oneIn(2)))
              .onlyWith(Configuration::archive),
          StepKind.of(Restart.class, 2, c -> new Restart(c.oneIn(2))),
          StepKind.of(
              PowerCut.class, 2, c -> new PowerCut(c.of(WAITS), c.between(0, 12), c.oneIn(2))),
          StepKind.of(
              PowerCutDuringSend.class,
              1,
              c -> new PowerCutDuringSend(c.draft(c.topic()), c.oneIn(2))),
          StepKind.of(CopyStore.class, 1, c -> new CopyStore(c.engine())).rarely(),
          StepKind.of(BackUpOrRestore.class, 3, c -> new BackUpOrRestore(c.engine())).rarely());

  private StorageSteps() {}

  /** Lets delayed delivery, retention and compaction run. */
  record Wait(Duration duration) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      broker.deployment().advance(duration);
      return true;
    }
  }

  /** Uploads messages, and deletes the local copies of the old ones. */
  record Archive() implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      ArchiveAdmin archive = broker.node().archive().orElseThrow();
      archive.takeOver();
      List<ArchivedTopic> before = archive.topics();
      Answers.requireUnchanged(broker, broker.node()::runArchiveRound);
      return !archive.topics().equals(before);
    }
  }

  record DropFromArchive(String topic) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      ArchiveAdmin archive = broker.node().archive().orElseThrow();
      if (!archive.hasMessages(topic)) {
        return false;
      }
      long reported = archive.drop(topic);
      TopicModel model = broker.model().topic(topic);
      model.setDefaultRetention(Engine.RETENTION);
      int lost = broker.inspector().inspect(model, broker::mayBeOnlyInArchive).expired().size();
      Invariant.NO_LOSS.require(
          reported >= lost, "a drop reported %s of %s deleted messages", reported, lost);
      return true;
    }
  }

  /** Deletes the objects of interrupted uploads, which must lose no message. */
  record VerifyArchive(String topic) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      ArchiveAdmin archive = broker.node().archive().orElseThrow();
      if (!archive.hasMessages(topic) || !broker.node().isBucketReachable()) {
        return false;
      }
      archive.takeOver();
      archive.verify(topic, 0, true);
      return true;
    }
  }

  /**
   * Begins or ends an outage. The node restarts at the beginning, so that no cache hides the
   * outage.
   */
  record BucketOutage(boolean begins) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      if (broker.node().isBucketReachable() != begins) {
        return false;
      }
      broker.node().setBucketReachable(!begins);
      if (begins) {
        broker.node().restart();
      }
      return true;
    }
  }

  record Restart(boolean keepsCachesCold) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      if (keepsCachesCold) {
        broker.node().restart();
      } else {
        Answers.requireUnchanged(broker, broker.node()::restart);
      }
      return true;
    }
  }

  /** Cuts the power in the middle of the background work that is due after a wait. */
  record PowerCut(Duration afterWait, int afterWrites, boolean nextIsStored) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      broker.cutPower(
          afterWrites,
          nextIsStored,
          () -> {
            broker.deployment().advance(afterWait);
            broker.node().runArchiveRound();
          });
      return true;
    }
  }

  /** The producer gets no response and retries. The message must then be stored exactly once. */
  record PowerCutDuringSend(Draft draft, boolean written) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      // The lease of an unordered pop is not synced, so the power cut can undo it.
      broker.model().groupsOf(draft.topic()).stream()
          .filter(it -> it.spec().mode() == GroupSpec.Mode.POP)
          .forEach(it -> broker.consumer(it.spec().name()).consume(1, Reaction.IGNORE));
      if (!broker.model().mustAccept(draft.topic())) {
        return false;
      }
      ApplicationClient client = broker.client();
      client.awaitQuota();
      SentMessage message = client.create(draft);
      broker.cutPower(
          0,
          written,
          () -> client.sending(message).repeatable().send(client.request(message), false));
      client.await(client.sending(message).repeatable().send(client.request(message), true));
      broker.model().accept(message);
      return true;
    }
  }

  record CopyStore(Engine to) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      Answers.requireUnchanged(broker, () -> broker.node().copyTo(to));
      return true;
    }
  }

  /** Takes a backup, or returns to the backup that an earlier step has taken. */
  record BackUpOrRestore(Engine restoreInto) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      if (broker.hasBackup()) {
        broker.restore(restoreInto);
        return true;
      }
      // A restored site releases its held messages again, and a link copies them as new messages.
      if (!broker.deployment().configuration().linked() || broker.model().held().isEmpty()) {
        broker.backUp();
      }
      return false;
    }
  }
}
