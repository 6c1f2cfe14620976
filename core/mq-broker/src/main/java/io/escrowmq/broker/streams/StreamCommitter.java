package io.escrowmq.broker.streams;

import static java.util.Objects.requireNonNull;

import io.escrowmq.broker.messages.SendRequestEncoder;
import io.escrowmq.broker.offsets.GroupCursors;
import io.escrowmq.broker.runtime.BrokerCounters;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.IdGenerator;
import io.escrowmq.broker.runtime.MessageWriter;
import io.escrowmq.broker.sending.MessageAdmission;
import io.escrowmq.broker.sending.RedeliveryService;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.CommitRules;
import io.escrowmq.stream.coordinator.StateSize;
import io.escrowmq.stream.coordinator.StreamLimits;
import io.escrowmq.stream.coordinator.StreamRejectedException;
import io.escrowmq.stream.coordinator.TaskName;
import io.escrowmq.stream.coordinator.TaskRow;
import io.escrowmq.tx.DecisionLoop;
import io.escrowmq.tx.DecisionLoop.Step;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Applies a stream commit as one batch. Thread-safe; blocks. */
final class StreamCommitter {
  /**
   * The maximum number of attempts of a commit. An attempt fails if the task rows changed between
   * the read and the write.
   */
  private static final int MAX_ATTEMPTS = 3;

  private static final Step<Commit.Verdict> RETRY =
      new Step.Retry<>(MAX_ATTEMPTS, () -> Commit.Verdict.FENCED);

  private static final int LOOKUP_BATCH_SIZE = 64;

  private final BrokerSettings settings;
  private final Storage storage;
  private final TopicManager topics;
  private final GroupCursors offsets;
  private final MessageAdmission admission;
  private final MessageWriter messageWriter;
  private final SendRequestEncoder encoder;
  private final IdGenerator ids;
  private final StreamTables tables;
  private final BrokerCounters counters;
  private final StreamDeadLetters deadLetters;

  StreamCommitter(
      BrokerSettings settings,
      Storage storage,
      TopicManager topics,
      GroupCursors offsets,
      MessageAdmission admission,
      MessageWriter messageWriter,
      SendRequestEncoder encoder,
      IdGenerator ids,
      RedeliveryService redelivery,
      StreamTables tables,
      BrokerCounters counters) {
    this.settings = settings;
    this.storage = storage;
    this.topics = topics;
    this.offsets = offsets;
    this.admission = admission;
    this.messageWriter = messageWriter;
    this.encoder = encoder;
    this.ids = ids;
    this.tables = tables;
    this.counters = counters;
    this.deadLetters = new StreamDeadLetters(storage, ids, redelivery);
  }

  /** Like a keyed send, a commit waits while one of its output topics is being resized. */
  Commit.Verdict apply(ApplicationState application, Commit commit, InetSocketAddress from) {
    CommitRules.check(commit, application.row(), maxChanges());
    return BrokerExceptions.await(
        admission
            .fence()
            .guard(
                CommitOutputEncoder.keyedSends(commit.outputs(), from),
                () -> CompletableFuture.completedFuture(decide(application, commit, from))));
  }

  private Commit.Verdict decide(
      ApplicationState application, Commit commit, InetSocketAddress from) {
    List<TaskName> names = commit.tasks().stream().map(it -> it.row().name()).toList();
    Supplier<StreamTables.TaskRows> read = () -> tables.tasks(application.name(), names);
    return DecisionLoop.runBlocking(
        messageWriter::writeAndWait,
        read,
        (stored, _) -> {
          Commit.Verdict verdict = CommitRules.verdictFor(commit, stored.rows());
          if (verdict != Commit.Verdict.APPLIED) {
            stored.rows().values().forEach(application::stored);
            return new Step.Complete<>(verdict);
          }
          if (stored.rows().values().stream().anyMatch(application::hasEarlierOwner)) {
            return new Step.Complete<>(Commit.Verdict.FENCED);
          }
          if (reportedSizesMatch(application, commit)) {
            return write(application, commit, stored, from);
          }
          // The reported sizes differ from the store's. That is an error if the task rows are
          // unchanged; otherwise a duplicate of this request may have been applied meanwhile.
          if (stored.equals(read.get())) {
            application.verifyAllSizes = true;
            throw new StreamRejectedException(
                "a commit reports a wrong previous size for a state row",
                "Restart the instance. If the store was changed manually, reset the"
                    + " application.");
          }
          return RETRY;
        });
  }

  /**
   * Verifies the previous sizes that a commit reports for the state rows it replaces, because the
   * limits on state size are computed from those reports. Checks one random row, or all rows if the
   * application has misreported before.
   */
  private boolean reportedSizesMatch(ApplicationState application, Commit commit) {
    List<Commit.Change> changes = new ArrayList<>();
    commit.tasks().forEach(task -> changes.addAll(task.changes()));
    List<Commit.Change> sample =
        application.verifyAllSizes || changes.isEmpty()
            ? changes
            : List.of(changes.get(Math.floorMod(ids.newHoldId().hashCode(), changes.size())));
    byte[] prefix = StreamTables.prefix(application.name()).toArray();
    for (int from = 0; from < sample.size(); from += LOOKUP_BATCH_SIZE) {
      List<Commit.Change> some =
          sample.subList(from, Math.min(sample.size(), from + LOOKUP_BATCH_SIZE));
      List<Bytes> keys = some.stream().map(it -> StreamTables.stateKey(prefix, it.key())).toList();
      Map<Bytes, TableRow> found = storage.tables().getAll(StreamTables.STATE, keys);
      for (int i = 0; i < keys.size(); i++) {
        TableRow row = found.get(keys.get(i));
        if (some.get(i).bytesBefore()
            != (row == null ? Commit.Change.ABSENT : row.value().size())) {
          return false;
        }
      }
    }
    return true;
  }

  private Step<Commit.Verdict> write(
      ApplicationState application,
      Commit commit,
      StreamTables.TaskRows stored,
      InetSocketAddress from) {
    List<Mutation> batch = new ArrayList<>(commit.changes());
    List<TaskRow> rows = new ArrayList<>();
    byte[] prefix = StreamTables.prefix(application.name()).toArray();
    StateSize growth = StateSize.NONE;
    for (Commit.Task task : commit.tasks()) {
      StateSize its = task.growth();
      growth = growth.plus(its);
      rows.add(
          task.row()
              .withSize(requireNonNull(stored.rows().get(task.row().name())).size().plus(its)));
      batch.addAll(stored.replacing(application.name(), rows.getLast()));
      for (Commit.Change change : task.changes()) {
        Bytes key = StreamTables.stateKey(prefix, change.key());
        batch.add(
            change.deletes()
                ? new Mutation.Delete(StreamTables.STATE, key)
                : new Mutation.Put(StreamTables.STATE, key, Bytes.wrap(change.value())));
      }
    }
    settings.streams().check(application.name(), application.size(), growth);
    CommitOutputEncoder outputEncoder =
        new CommitOutputEncoder(
            settings, storage, topics, admission, encoder, ids, counters, application.row(), from);
    batch.addAll(outputEncoder.encode(commit.outputs()));
    commit
        .letters()
        .forEach(deadLetter -> batch.add(deadLetters.append(application.row(), deadLetter, from)));
    WriteBatch whole =
        new WriteBatch(batch, Optional.empty(), false, batch.size() > WriteBatch.MAX_MUTATIONS);
    return new Step.Write<>(
        whole,
        receipt -> {
          if (!receipt.applied()) {
            return RETRY;
          }
          outputEncoder.count();
          counters.deadLettered.add(commit.letters().size());
          rows.forEach(row -> committed(application, row));
          return new Step.Complete<>(Commit.Verdict.APPLIED);
        });
  }

  private void committed(ApplicationState application, TaskRow row) {
    application.stored(row);
    TaskName name = row.name();
    if (!name.isPartition()) {
      application.publishOffset(
          new QueueId(name.topic(), name.number()),
          row.progress().position(TaskRow.SOURCE),
          offsets);
    } else if (!row.progress().positions().isEmpty()) {
      for (String step : application.row().plan().handOvers()) {
        application.publishOffset(
            new QueueId(application.row().handOverTopic(step), name.number()),
            row.progress().position(TaskRow.input(step, settings.name())),
            offsets);
      }
    }
  }

  int maxChanges() {
    return storage.capabilities().contains(Capability.LARGE_BATCHES)
        ? StreamLimits.LARGE_COMMIT_CHANGES
        : StreamLimits.COMMIT_CHANGES;
  }
}
