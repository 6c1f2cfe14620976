package io.escrowmq.spi.storage.testkit.contract;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.Snapshots;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.RecordBatchPacker;
import java.io.DataInputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The program that the crash suite kills. It opens a store and writes the planned batches of each
 * of its threads until it is killed. On standard output it reports each attempted batch, each
 * acknowledgement, and the messages that a reader has seen. It exits when its parent process has
 * ended.
 *
 * <p>If the variable {@link #PAUSE} names a pause file, the program expects its disk to become
 * full: batches rejected for that reason are retried, and a thread whose batch fails otherwise
 * starts no further batch. Retention is not run, because a full disk would cause early deletion.
 * Once the pause file exists, each thread stops writing and reports when all of its batches have
 * completed.
 */
record CrashChild(Path directory, Storage storage, PrintStream out, Optional<Path> pause) {
  /** The environment variable that names a file whose existence stops all writing. */
  static final String PAUSE = "ESCROWMQ_PAUSE";

  private static final ReadLimits ONE = new ReadLimits(1, 1);
  private static final Duration DISK_FULL_BACKOFF = Duration.ofMillis(10);

  /**
   * The state of one writer thread: its permits for in-flight batches, and whether it may continue.
   */
  private static final class WriterState {
    private final int thread;
    private final Semaphore inFlightPermits = new Semaphore(CrashPlan.MAX_IN_FLIGHT);
    private final AtomicInteger refused = new AtomicInteger();
    private volatile boolean failed;

    private WriterState(int thread) {
      this.thread = thread;
    }
  }

  /**
   * Runs the child. The arguments are the provider, the directory, the durability, the seed, the
   * round and the file of inherited ids. Standard input carries the system properties, followed by
   * the engine options.
   */
  public static void main(String[] arguments) throws IOException {
    PrintStream out = new PrintStream(new FileOutputStream(FileDescriptor.out), true, UTF_8);
    DataInputStream pipe = new DataInputStream(System.in);
    readMap(pipe).forEach(System::setProperty);
    Map<String, String> options = readMap(pipe);
    exitWithParent();
    Path directory = Path.of(arguments[1]);
    Durability durability = Durability.valueOf(arguments[2]);
    long seed = Long.parseLong(arguments[3]);
    int round = Integer.parseInt(arguments[4]);
    List<HoldId> inherited =
        Files.readAllLines(Path.of(arguments[5])).stream().map(HoldId::parse).toList();
    out.println(CrashReport.OPENING);
    Optional<Path> pause = Optional.ofNullable(System.getenv(PAUSE)).map(Path::of);
    CrashChild child =
        new CrashChild(directory, open(arguments[0], directory, durability, options), out, pause);
    out.println(CrashReport.READY);
    for (int i = 0; i < CrashRun.THREADS; i++) {
      int thread = i;
      CrashPlan plan =
          new CrashPlan(seed, round, thread, share(inherited, thread, CrashRun.THREADS))
              .withEnvironment(System.getenv());
      start("writer-" + thread, () -> child.write(new WriterState(thread), plan));
    }
    start("reader", () -> child.read(new Random(seed + round)));
    start("maintainer", () -> child.maintain(new Random(seed - round)));
  }

  private static Map<String, String> readMap(DataInputStream pipe) throws IOException {
    Map<String, String> values = new HashMap<>();
    for (int left = pipe.readInt(); left > 0; left--) {
      values.put(pipe.readUTF(), pipe.readUTF());
    }
    return values;
  }

  /** Returns the given thread's subset of the hold ids that earlier rounds left undecided. */
  static List<HoldId> share(List<HoldId> inherited, int thread, int threads) {
    return inherited.stream().filter(id -> Math.floorMod(id.low(), threads) == thread).toList();
  }

  private static Storage open(
      String provider, Path directory, Durability durability, Map<String, String> options) {
    StorageSettings settings =
        StorageSettings.defaults(directory)
            .withDurability(durability)
            .withRetention(new RetentionPolicy(Duration.ofDays(36_500), Long.MAX_VALUE))
            .withOptions(options);
    return ServiceLoader.load(StorageProvider.class).stream()
        .map(ServiceLoader.Provider::get)
        .filter(found -> found.id().equals(provider))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("no storage provider " + provider))
        .open(settings, StorageContext.system());
  }

  private void write(WriterState writerState, CrashPlan plan) {
    for (int index = 0; !isPaused() && !writerState.failed; index++) {
      writerState.inFlightPermits.acquireUninterruptibly();
      awaitDiskSpace(writerState);
      out.println(CrashReport.attempt(writerState.thread, index));
      submit(writerState, index, plan.next());
    }
    writerState.inFlightPermits.acquireUninterruptibly(CrashPlan.MAX_IN_FLIGHT);
    out.println(CrashReport.answered(writerState.thread, writerState.failed));
  }

  /**
   * Waits while batches are rejected for a full disk. The thread must not start later batches
   * meanwhile, because they release or discard holds that the plan assumes to be acknowledged.
   */
  private void awaitDiskSpace(WriterState writerState) {
    while (writerState.refused.get() > 0 && !isPaused()) {
      TimeSource.system().sleep(DISK_FULL_BACKOFF);
    }
  }

  private void submit(WriterState writerState, int index, WriteBatch batch) {
    RecordBatchPacker.write(storage, batch)
        .whenComplete((receipt, failure) -> {
          if (failure == null) {
            out.println(CrashReport.acknowledgement(writerState.thread, index, receipt));
            writerState.inFlightPermits.release();
          } else if (failure instanceof StorageException.Overloaded overloaded) {
            long nanos = overloaded.retryAfter().toNanos();
            start("retry", () -> retry(writerState, index, batch, nanos));
          } else if (pause.isEmpty()) {
            reportAndHalt(failure);
          } else if (failure instanceof StorageException.Full && !isPaused()) {
            writerState.refused.incrementAndGet();
            start("full", () -> retryWhenFull(writerState, index, batch));
          } else {
            writerState.failed |= !(failure instanceof StorageException.Full);
            writerState.inFlightPermits.release();
          }
        });
  }

  private void retry(WriterState writerState, int index, WriteBatch batch, long nanos) {
    TimeSource.system().sleep(Duration.ofNanos(nanos));
    submit(writerState, index, batch);
  }

  private void retryWhenFull(WriterState writerState, int index, WriteBatch batch) {
    TimeSource.system().sleep(DISK_FULL_BACKOFF);
    writerState.refused.decrementAndGet();
    submit(writerState, index, batch);
  }

  private boolean isPaused() {
    return pause.filter(Files::exists).isPresent();
  }

  private void read(Random random) {
    while (true) {
      int number = random.nextInt(CrashPlan.QUEUES.size());
      QueueId queue = CrashPlan.QUEUES.get(number);
      QueueBounds bounds = storage.log().bounds(queue);
      if (bounds.size() > 0) {
        try (MessageBatch batch = storage.log().read(queue, bounds.max() - 1, ONE)) {
          for (Message message : batch.messages()) {
            String marker = CrashPlan.markerOf(message);
            out.println(CrashReport.observation(number, message.queueOffset(), marker));
          }
        }
      }
      TimeSource.system().sleep(Duration.ofMillis(2));
    }
  }

  private void maintain(Random random) {
    while (true) {
      TimeSource.system().sleep(Duration.ofMillis(random.nextInt(150)));
      try {
        storage.maintenance().checkpoint();
        if (pause.isEmpty() && random.nextBoolean()) {
          storage.maintenance().retain();
          takeSnapshot();
        }
      } catch (StorageException e) {
        if (pause.isEmpty()) {
          throw e;
        }
      }
    }
  }

  /**
   * Writes a snapshot next to the store. The snapshot shares files with the store, and the process
   * may be killed while writing it.
   */
  private void takeSnapshot() {
    if (storage.snapshots().orElse(null) instanceof Snapshots.OfFiles files) {
      Path copy = directory.resolveSibling(directory.getFileName() + "-snapshot");
      try {
        StoreImage.deleteTree(copy);
        Set<Path> _ = files.write(copy);
      } catch (IOException e) {
        throw new UncheckedIOException("cannot write a snapshot to " + copy, e);
      }
    }
  }

  private void reportAndHalt(Throwable problem) {
    out.println(CrashReport.errorLine(problem));
    Runtime.getRuntime().halt(3);
  }

  private static void start(String name, Runnable work) {
    Thread.ofPlatform()
        .name(name)
        .uncaughtExceptionHandler((thread, problem) -> {
          problem.printStackTrace();
          Runtime.getRuntime().halt(4);
        })
        .start(work);
  }

  private static void exitWithParent() {
    Thread.ofPlatform()
        .daemon()
        .name("parent-watch")
        .start(() -> {
          try {
            while (System.in.read() >= 0) {
              // The parent sends no further input, so this read returns only when the parent exits
              // and the pipe closes.
            }
          } catch (IOException e) {
            System.err.println("the pipe from the parent broke: " + e);
          }
          Runtime.getRuntime().halt(5);
        });
  }
}
