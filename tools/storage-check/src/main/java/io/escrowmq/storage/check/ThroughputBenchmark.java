package io.escrowmq.storage.check;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/**
 * Measures the engine and a bare insert loop in alternating rounds, so that both see the same
 * background load. Every write is durable. Not thread-safe.
 */
final class ThroughputBenchmark {

  static final String TABLE = "mq_check_rows";
  static final int BODY_BYTES = 256;

  private static final int ROWS_PER_COMMIT = 500;
  private static final int IN_FLIGHT = 1000;
  private static final int ROUNDS = 3;

  /** Ends a round early, so that the benchmark does not use much disk space on a fast database. */
  private static final int MAX_WRITES_PER_ROUND = 100_000;

  private static final int QUEUES = 8;
  private static final int TIMEOUT_SECONDS = 120;

  private final CheckSqlSession session;
  private final CheckedStorageProvider stores;
  private final TimeSource time;
  private final long roundNs;
  private final Random bodies = new Random(1);
  private long rows;
  private long messages;

  /**
   * The writes per second of the engine and of the bare insert loop, each with a description of its
   * workload.
   */
  record Rate(String load, double engine, double bare, String bareLoad) {}

  /** A workload that writes for one round, with its accumulated count and time. */
  private static final class Load {
    private final LongUnaryOperator writeSince;
    private long count;
    private long nanos;

    Load(LongUnaryOperator writeSince) {
      this.writeSince = writeSince;
    }

    double perSecond() {
      return count * 1e9 / nanos;
    }
  }

  /** Creates a benchmark that measures each workload for the given time. */
  ThroughputBenchmark(CheckSqlSession session, CheckedStorageProvider stores, Duration each) {
    this.session = session;
    this.stores = stores;
    this.time = session.time();
    this.roundNs = each.toNanos() / ROUNDS;
  }

  /** Measures on empty tables. Fails if the store lacks messages that it acknowledged. */
  List<Rate> measure() {
    String body = session.target().isMariaDb() ? "varbinary(" + BODY_BYTES + ")" : "bytea";
    session.create(TABLE, "id bigint not null primary key, body " + body + " not null");
    StorageSettings settings =
        StorageSettings.defaults(Path.of("")).withOptions(session.target().forRates());
    try (Storage storage = stores.open(settings, StorageContext.system())) {
      Load bareSingle = new Load(began -> insert(1, began));
      Load single = new Load(began -> write(1, began, () -> append(storage)));
      Load bareMany = new Load(began -> insert(ROWS_PER_COMMIT, began));
      Load many = new Load(began -> write(IN_FLIGHT, began, () -> append(storage)));
      Load transactions = new Load(began -> write(IN_FLIGHT, began, () -> transact(storage)));
      runRounds(List.of(bareSingle, single, bareMany, many, transactions));
      long stored =
          LongStream.range(0, QUEUES).map(i -> storage.log().bounds(queue(i)).size()).sum();
      if (stored != messages) {
        throw new IllegalStateException(
            messages + " messages were acknowledged, " + stored + " are stored");
      }
      String batches = ROWS_PER_COMMIT + " rows a commit";
      return List.of(
          new Rate(
              "messages, one at a time",
              single.perSecond(),
              bareSingle.perSecond(),
              "1 row a commit"),
          new Rate(
              "messages, " + IN_FLIGHT + " at a time",
              many.perSecond(),
              bareMany.perSecond(),
              batches),
          new Rate(
              "transactions, " + IN_FLIGHT + " at a time",
              transactions.perSecond(),
              bareMany.perSecond(),
              batches));
    }
  }

  private void runRounds(List<Load> loads) {
    // Round 0 warms up the JVM and the database, and is not counted.
    for (int round = 0; round <= ROUNDS; round++) {
      for (Load load : loads) {
        long began = time.nanos();
        long count = load.writeSince.applyAsLong(began);
        if (round > 0) {
          load.count += count;
          load.nanos += time.nanos() - began;
        }
      }
    }
  }

  private boolean shouldContinue(long began, long count) {
    stores.requireRunning();
    return count == 0 || (count < MAX_WRITES_PER_ROUND && time.nanos() - began < roundNs);
  }

  private long insert(int rowsPerCommit, long began) {
    String insert =
        "insert into "
            + TABLE
            + " values "
            + String.join(", ", Collections.nCopies(rowsPerCommit, "(?, ?)"));
    long count = 0;
    while (shouldContinue(began, count)) {
      count +=
          session.run(
              "insert into " + TABLE,
              handle -> {
                List<Object> values = new ArrayList<>();
                for (int i = 0; i < rowsPerCommit; i++) {
                  values.add(rows++);
                  values.add(body());
                }
                return handle.execute(insert, values.toArray());
              });
    }
    return count;
  }

  private long write(int inFlight, long began, Supplier<CompletionStage<WriteReceipt>> next) {
    Deque<CompletionStage<WriteReceipt>> pending = new ArrayDeque<>();
    long count = 0;
    for (; shouldContinue(began, count); count++) {
      pending.add(next.get());
      if (pending.size() == inFlight) {
        await(pending.remove());
      }
    }
    pending.forEach(ThroughputBenchmark::await);
    return count;
  }

  private static void await(CompletionStage<WriteReceipt> write) {
    var _ = write.toCompletableFuture().orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
  }

  private CompletionStage<WriteReceipt> append(Storage storage) {
    QueueId queue = queue(messages++);
    return storage.write(WriteBatch.of(new Mutation.Append(queue, message(queue))));
  }

  /** Writes a half message, and commits it once it is durable. */
  private CompletionStage<WriteReceipt> transact(Storage storage) {
    QueueId queue = queue(messages++);
    HoldId id = new HoldId(bodies.nextLong(), messages);
    Mutation hold =
        new Mutation.Hold(
            id, queue, message(queue), HoldKind.TRANSACTION, time.nowMs() + 60_000, Bytes.EMPTY);
    return storage
        .write(WriteBatch.of(hold))
        .thenCompose(_ -> storage.write(WriteBatch.of(new Mutation.Release(id))));
  }

  private static QueueId queue(long number) {
    return new QueueId("rates", (int) (number % QUEUES));
  }

  private Message message(QueueId queue) {
    return SampleMessages.builder(queue, "").body(body()).build();
  }

  /** Returns a random body, which no database can compress. */
  private byte[] body() {
    byte[] body = new byte[BODY_BYTES];
    bodies.nextBytes(body);
    return body;
  }
}
