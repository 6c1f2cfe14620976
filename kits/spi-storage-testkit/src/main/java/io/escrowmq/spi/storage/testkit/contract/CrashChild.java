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
import io.escrowmq.spi.storage.WriteBatch;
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
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/**
 * The program that the crash suite kills: opens a store and writes the plan of each of its threads
 * for as long as it lives, saying on standard output what it is about to write, what was
 * acknowledged, and what a reader saw. It ends by itself when its parent is gone.
 *
 * <p>With a {@link #PAUSE} file it expects its disk to run full: what is refused for that is tried
 * again, and a thread whose batch fails begins no other. Nothing expires, which a full disk would
 * make happen early. Once the file is there, every thread says when all that it began was answered.
 */
record CrashChild(Path directory, Storage storage, PrintStream out, Optional<Path> pause) {
  /** Environment variable with the name of a file that ends all writing. */
  static final String PAUSE = "ESCROWMQ_PAUSE";

  private static final ReadLimits ONE = new ReadLimits(1, 1);
  private static final long WHILE_FULL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** One writer: what it may begin, and whether it may go on. */
  private static final class Writer {
    private final int thread;
    private final Semaphore room = new Semaphore(CrashPlan.IN_FLIGHT);
    private final AtomicInteger refused = new AtomicInteger();
    private volatile boolean failed;

    private Writer(int thread) {
      this.thread = thread;
    }
  }

  /**
   * Arguments: provider, directory, durability, weakest, seed, round, ids. Standard input: system
   * properties, then the engine's options.
   */
  public static void main(String[] arguments) throws IOException {
    PrintStream out = new PrintStream(new FileOutputStream(FileDescriptor.out), true, UTF_8);
    DataInputStream pipe = new DataInputStream(System.in);
    hear(pipe).forEach(System::setProperty);
    Map<String, String> options = hear(pipe);
    endWithParent();
    Path directory = Path.of(arguments[1]);
    Durability durability = Durability.valueOf(arguments[2]);
    Durability weakest = Durability.valueOf(arguments[3]);
    long seed = Long.parseLong(arguments[4]);
    int round = Integer.parseInt(arguments[5]);
    List<HoldId> inherited =
        Files.readAllLines(Path.of(arguments[6])).stream().map(HoldId::parse).toList();
    out.println(CrashReport.OPENING);
    Optional<Path> pause = Optional.ofNullable(System.getenv(PAUSE)).map(Path::of);
    CrashChild child =
        new CrashChild(directory, open(arguments[0], directory, durability, options), out, pause);
    out.println(CrashReport.READY);
    for (int i = 0; i < CrashRun.THREADS; i++) {
      int thread = i;
      CrashPlan plan =
          new CrashPlan(seed, round, thread, share(inherited, thread, CrashRun.THREADS), weakest);
      start("writer-" + thread, () -> child.write(new Writer(thread), plan));
    }
    start("reader", () -> child.read(new Random(seed + round)));
    start("maintainer", () -> child.maintain(new Random(seed - round)));
  }

  private static Map<String, String> hear(DataInputStream pipe) throws IOException {
    Map<String, String> values = new HashMap<>();
    for (int left = pipe.readInt(); left > 0; left--) {
      values.put(pipe.readUTF(), pipe.readUTF());
    }
    return values;
  }

  /** The ids of earlier rounds that belong to one thread. */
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

  private void write(Writer writer, CrashPlan plan) {
    for (int index = 0; !isPaused() && !writer.failed; index++) {
      writer.room.acquireUninterruptibly();
      awaitRoom(writer);
      out.println(CrashReport.attempt(writer.thread, index));
      submit(writer, index, plan.next());
    }
    writer.room.acquireUninterruptibly(CrashPlan.IN_FLIGHT);
    out.println(CrashReport.answered(writer.thread, writer.failed));
  }

  /** The plan decides what it takes for acknowledged, so it must not run ahead. */
  private void awaitRoom(Writer writer) {
    while (writer.refused.get() > 0 && !isPaused()) {
      LockSupport.parkNanos(WHILE_FULL_NANOS);
    }
  }

  private void submit(Writer writer, int index, WriteBatch batch) {
    storage
        .write(batch)
        .whenComplete((receipt, failure) -> {
          if (failure == null) {
            out.println(CrashReport.acknowledgement(writer.thread, index, receipt));
            writer.room.release();
          } else if (failure instanceof StorageException.Overloaded overloaded) {
            long nanos = overloaded.retryAfter().toNanos();
            start("retry", () -> retry(writer, index, batch, nanos));
          } else if (pause.isEmpty()) {
            end(failure);
          } else if (failure instanceof StorageException.Full && !isPaused()) {
            writer.refused.incrementAndGet();
            start("full", () -> retryWhenFull(writer, index, batch));
          } else {
            writer.failed |= !(failure instanceof StorageException.Full);
            writer.room.release();
          }
        });
  }

  private void retry(Writer writer, int index, WriteBatch batch, long nanos) {
    LockSupport.parkNanos(nanos);
    submit(writer, index, batch);
  }

  private void retryWhenFull(Writer writer, int index, WriteBatch batch) {
    LockSupport.parkNanos(WHILE_FULL_NANOS);
    writer.refused.decrementAndGet();
    submit(writer, index, batch);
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
            out.println(CrashReport.view(number, message.queueOffset(), marker));
          }
        }
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(2));
    }
  }

  private void maintain(Random random) {
    while (true) {
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(random.nextInt(150)));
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

  /** Beside the store, whose files it shares: it may be killed in the middle of that. */
  private void takeSnapshot() {
    if (storage.snapshots().orElse(null) instanceof Snapshots.OfFiles files) {
      Path copy = directory.resolveSibling(directory.getFileName() + "-snapshot");
      try {
        StoreImage.deleteTree(copy);
        Set<Path> _ = files.write(copy);
      } catch (IOException e) {
        throw new UncheckedIOException("no snapshot in " + copy, e);
      }
    }
  }

  private void end(Throwable problem) {
    out.println(CrashReport.complaint(problem));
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

  private static void endWithParent() {
    Thread.ofPlatform()
        .daemon()
        .name("parent-watch")
        .start(() -> {
          try {
            while (System.in.read() >= 0) {
              // The parent writes nothing more; its end closes the pipe.
            }
          } catch (IOException e) {
            System.err.println("the pipe from the parent broke: " + e);
          }
          Runtime.getRuntime().halt(5);
        });
  }
}
