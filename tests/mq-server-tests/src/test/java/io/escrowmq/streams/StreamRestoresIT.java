package io.escrowmq.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.incarnations.ShardHistory;
import io.escrowmq.broker.incarnations.StoreIds;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.TaskRow;
import io.escrowmq.streams.CountingCluster.Counting;
import io.escrowmq.streams.runtime.StreamsInstance;
import io.escrowmq.tx.RandomBytesSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** After a restore, a stream application's results equal a recount, or a task is parked. */
final class StreamRestoresIT {
  private static final int RANDOM_RUNS = Integer.getInteger("test.runs", 6);

  private CountingCluster cluster;
  private RestorableShard reader;
  private RestorableShard writer;

  private void start(Counting counting) {
    cluster = new CountingCluster(counting);
    reader = cluster.shard(0);
    writer = cluster.shard(1);
    cluster.start();
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  private void process(int timesEachKey) {
    cluster.sendKeys(writer, timesEachKey);
    cluster.settle();
  }

  private void assertExact() {
    assertThat(cluster.stops()).isEmpty();
    assertThat(cluster.counts()).isNotEmpty().isEqualTo(cluster.recount());
  }

  private void assertParked(String cause) {
    assertThat(cluster.stops())
        .as("parked tasks, with the counts %s instead of %s", cluster.counts(), cluster.recount())
        .isNotEmpty()
        .allSatisfy(it -> assertThat(it.cause()).contains(cause));
  }

  private void loseProcessedEvents() {
    loseProcessedEvents(0);
  }

  /**
   * The writer loses four events of key 0, whose partition is on the reader. It reuses their
   * offsets, and is opened again, before that partition resumes.
   */
  private void loseProcessedEvents(int idleOpenings) {
    process(1);
    Storage backup = writer.backUp();
    IntStream.range(0, 4).forEach(_ -> cluster.send(writer, 0, 0));
    cluster.settle();
    cluster.stop();
    writer.restore(backup);
    IntStream.range(0, idleOpenings).forEach(_ -> writer.restart());
    cluster.sendKeys(writer, 3);
    cluster.start();
    cluster.settleOnly(writer);
    writer.restart();
  }

  @ParameterizedTest
  @EnumSource
  void aTaskIsParkedAlthoughTheLostOffsetsWereReusedAndTheShardHasMoved(Counting counting) {
    start(counting);
    loseProcessedEvents();
    cluster.settle();

    assertParked("shard-1 went back in time");
    assertThat(cluster.stops())
        .allSatisfy(it -> assertThat(it.cause()).contains("./mq streams reset counter"));

    cluster.resume(false);
    cluster.settle();
    assertParked("shard-1 went back in time");
  }

  private static void run(StreamsInstance.Worker worker) {
    IntStream.range(0, 6).forEach(_ -> worker.step());
  }

  @Test
  void aLostEventIsNoticedThatWasProcessedBeforeAnEventWithALowerOffset() {
    start(Counting.WINDOWS);
    cluster.start();
    cluster.sendKeys(reader, 1);
    process(1);
    // Instance N has the workers 2N and 2N + 1, which read queue N of the reader and of the writer.
    // The unread input of the reader holds back the later event, which gets the lower offset.
    List<StreamsInstance.Worker> workers = cluster.workers();
    cluster.send(writer, 1, 1);
    cluster.time.advanceMs(2_000);
    run(workers.get(2));
    cluster.send(reader, 1, 2);
    cluster.send(writer, 0, 1);
    cluster.time.advanceMs(1);
    run(workers.get(1));
    Storage backup = writer.backUp();
    run(workers.get(3));
    run(workers.get(0));
    assertThat(reader.tasks())
        .anyMatch(it -> it.progress().positions().containsKey("(end)by-key/shard-1"));

    cluster.stop();
    writer.restore(backup);
    cluster.start();
    cluster.settle();

    assertParked("shard-1 went back in time");
  }

  @Test
  void aLossIsNoticedAfterTheShardHasForgottenTheIncarnation() {
    start(Counting.TOTALS);
    loseProcessedEvents(ShardHistory.MAX_INCARNATIONS + 1);
    cluster.settle();

    assertParked("shard-1 went back in time");
  }

  @Test
  void aLossIsNoticedInABackupOfAnotherHistory() {
    start(Counting.TOTALS);
    process(1);
    List<Storage> first = List.of(reader.backUp(), writer.backUp());
    process(3);
    Storage abandoned = writer.backUp();
    reader.restore(first.get(0));
    writer.restore(first.get(1));
    process(1);
    assertExact();

    writer.restore(abandoned);
    cluster.settle();

    assertParked("shard-1 went back in time");
  }

  @Test
  void aSkipKeepsTheLostEventsInTheResultsAndMissesNoNewEvent() {
    start(Counting.TOTALS);
    loseProcessedEvents();
    cluster.settle();

    cluster.resume(true);
    cluster.settle();
    cluster.shards.forEach(RestorableShard::restart);
    process(1);

    assertThat(cluster.stops()).isEmpty();
    Map<String, Long> expected = cluster.recount();
    expected.merge("k0", 4L, Long::sum);
    assertThat(cluster.counts()).isEqualTo(expected);
  }

  @Test
  void aResetRecountsTheInputs() {
    start(Counting.TOTALS);
    loseProcessedEvents();
    cluster.settle();

    cluster.reset();
    cluster.start();
    cluster.settle();

    assertExact();
  }

  @Test
  void lostEventsThatWereOnlyFetchedAreDiscarded() {
    start(Counting.WINDOWS);
    cluster.start();
    process(1);
    Storage backup = writer.backUp();
    // The second instance leaves this input unread, so that the later events wait for their turn.
    cluster.send(reader, 1, 0);
    cluster.sendKeys(writer, 2);
    cluster.settleOnly(writer);
    StreamsInstance.Worker waiting = cluster.workers().getFirst();
    run(waiting);
    writer.restore(backup);
    cluster.sendKeys(writer, 3);
    cluster.settleOnly(writer);
    writer.restart();
    run(waiting);
    cluster.settle();

    assertExact();
  }

  @Test
  void aReaderThatWentBackFurtherReadsItsEventsAgain() {
    start(Counting.TOTALS);
    process(1);
    Storage backup = reader.backUp();
    process(2);
    reader.restore(backup);
    cluster.settle();

    assertExact();
  }

  @ParameterizedTest
  @EnumSource
  void aReaderThatWentBackFurtherIsParkedIfItsEventsWereDeleted(Counting counting) {
    start(counting);
    process(1);
    Storage backup = reader.backUp();
    process(2);
    writer.deleteRepartitionedEvents();
    reader.restore(backup);
    cluster.settle();

    assertParked("messages were deleted before they were read");
  }

  @Test
  void aReaderThatWentBackBehindTheWatermarksIsParkedInsteadOfDroppingEvents() {
    start(Counting.WINDOWS);
    process(1);
    Storage backup = reader.backUp();
    process(2);
    process(1);
    reader.restore(backup);
    cluster.settle();

    assertParked("shard-0 went back in time");
    assertThat(reader.tasks()).allMatch(it -> it.counts().late() == 0);

    cluster.resume(true);
    cluster.settle();
    reader.restart();
    process(1);
    assertThat(cluster.stops()).isEmpty();
    assertThat(reader.tasks()).anyMatch(it -> it.counts().late() > 0);
  }

  @ParameterizedTest
  @EnumSource
  void anOrdinaryDayParksNoTask(Counting counting) {
    start(counting);
    process(1);
    writer.restart();
    process(1);
    IntStream.range(0, ShardHistory.MAX_INCARNATIONS + 1).forEach(_ -> writer.restart());
    process(1);
    cluster.stop();
    for (RestorableShard shard : cluster.shards) {
      shard.write(StoreIds.renewal(RandomBytesSource.system()));
      shard.restore(shard.backUp());
    }
    cluster.start();
    process(1);
    writer.deleteRepartitionedEvents();
    writer.restart();
    cluster.start();
    cluster.settle();
    cluster.sendKeys(cluster.addShard(), 1);
    cluster.settle();
    cluster.shards.forEach(RestorableShard::restart);
    process(1);

    assertExact();
  }

  private static ReadEvents.Answer ofRelease110(ReadEvents.Answer it) {
    return new ReadEvents.Answer(
        it.nowMs(),
        it.servingSinceMs(),
        it.revision(),
        it.pages(),
        it.tasks(),
        it.frontierMs(),
        it.writers(),
        it.frontierSequence());
  }

  @Test
  void rowsWithoutAnIncarnationGetOneAndSurviveAMoveToAnEarlierServer() {
    start(Counting.TOTALS);
    for (int move = 0; move < 2; move++) {
      writer.restart();
      writer.responses = StreamRestoresIT::ofRelease110;
      process(1);
      assertThat(reader.tasks()).allMatch(it -> incarnationsOf(it).isEmpty());
      writer.restart();
      writer.responses = it -> it;
      cluster.stop();
      cluster.start();
      process(1);
      assertExact();
    }

    loseProcessedEvents();
    cluster.settle();
    assertParked("shard-1 went back in time");
  }

  private static Map<String, Long> incarnationsOf(TaskRow row) {
    Map<String, Long> entries = new HashMap<>(row.progress().positions());
    entries.keySet().removeIf(it -> !it.startsWith("(incarnation)"));
    return entries;
  }

  /** An earlier library advances the positions, and copies the entries that it does not know. */
  private Commit.Task ofEarlierLibrary(Commit.Task task) {
    TaskRow row = task.row();
    Map<String, Long> positions = new HashMap<>(row.progress().positions());
    positions.keySet().removeAll(incarnationsOf(row).keySet());
    reader.tasks().stream()
        .filter(it -> it.name().equals(row.name()))
        .forEach(it -> positions.putAll(incarnationsOf(it)));
    return new Commit.Task(
        new TaskRow(
            row.name(),
            row.epoch(),
            row.commit(),
            new TaskRow.Progress(positions, row.progress().watermarks(), row.progress().activeMs()),
            row.counts(),
            row.size(),
            row.stop(),
            row.skip()),
        task.changes());
  }

  @Test
  void theIncarnationThatAnEarlierLibraryHasCopiedIsIgnored() {
    start(Counting.TOTALS);
    process(1);
    reader.commits =
        it ->
            new Commit(
                it.application(),
                it.id(),
                it.tasks().stream().map(this::ofEarlierLibrary).toList(),
                it.outputs(),
                it.letters());
    writer.restart();
    process(1);
    assertThat(reader.tasks()).anyMatch(it -> !incarnationsOf(it).isEmpty());

    reader.commits = it -> it;
    cluster.stop();
    cluster.start();
    process(1);

    assertExact();
  }

  private void runRandomly(Random random, int steps) {
    for (int i = 0; i < steps; i++) {
      RestorableShard shard = cluster.shard(random.nextInt(2));
      List<StreamsInstance.Worker> workers = cluster.workers();
      int action = random.nextInt(100);
      cluster.time.advanceMs(random.nextInt(20));
      if (action == 0) {
        shard.restart();
      } else if (action < 20) {
        cluster.send(
            shard, random.nextInt(RestorableShard.QUEUES), random.nextInt(CountingCluster.KEYS));
      } else {
        workers.get(random.nextInt(workers.size())).step();
      }
    }
  }

  /** Restores both shards to moments that are up to a number of random steps apart. */
  private void restoreRandomly(Counting counting, long seed, int maxStepsApart) {
    System.out.println("seed " + seed);
    Random random = new Random(seed);
    start(counting);
    cluster.start();
    runRandomly(random, 100);
    Storage earlier = writer.backUp();
    runRandomly(random, random.nextInt(maxStepsApart + 1));
    Storage later = reader.backUp();
    runRandomly(random, 60);
    writer.restore(earlier);
    reader.restore(later);
    if (random.nextBoolean()) {
      cluster.stop();
      cluster.start();
    }
    cluster.sendKeys(writer, 2);
    if (random.nextBoolean()) {
      cluster.settleOnly(writer);
      writer.restart();
    }
    runRandomly(random, 60);
    cluster.settle();
  }

  @ParameterizedTest
  @EnumSource
  void aRestoreOfAllShardsToOneMomentIsExact(Counting counting) {
    for (int run = 0; run < RANDOM_RUNS; run++) {
      restoreRandomly(counting, Long.getLong("escrowmq.seed", 1) + run, 0);
      assertExact();
      cluster.close();
    }
  }

  @ParameterizedTest
  @EnumSource
  void aRestoreToDifferentMomentsIsExactOrParksATask(Counting counting) {
    for (int run = 0; run < RANDOM_RUNS; run++) {
      restoreRandomly(counting, Long.getLong("escrowmq.seed", 1) + run, 40);
      if (cluster.stops().isEmpty()) {
        assertExact();
      } else {
        assertParked("went back in time");
      }
      cluster.close();
    }
  }
}
