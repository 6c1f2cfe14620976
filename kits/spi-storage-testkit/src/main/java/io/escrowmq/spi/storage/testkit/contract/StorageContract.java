package io.escrowmq.spi.storage.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.MessageIndex.Field;
import io.escrowmq.spi.storage.MessageIndex.Query;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.spi.storage.testkit.StorageFixture;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * The base class of all suites. It provides an open store in a fresh directory, and shorthand
 * methods for writing and reading. To test an engine, extend each suite and specify the engine.
 */
public abstract class StorageContract {

  /**
   * The default queue of the tests. {@code ORDERS_1} is a second queue of its topic, and {@code
   * PAYMENTS} a queue of another topic.
   */
  protected static final QueueId ORDERS = new QueueId("orders", 0);

  protected static final QueueId ORDERS_1 = new QueueId("orders", 1);
  protected static final QueueId PAYMENTS = new QueueId("payments", 0);

  /** A table that no engine uses internally. */
  protected static final String TABLE = "kit-table";

  private static final long TIMEOUT_SECONDS = 60;
  private static final ReadLimits PAGE = new ReadLimits(512, 4 * 1024 * 1024);

  @TempDir Path directory;

  private @Nullable EngineSuites enclosingSuites;

  @RegisterExtension
  final BeforeEachCallback enclosingSuitesFinder =
      context ->
          enclosingSuites =
              context.getRequiredTestInstances().findInstance(EngineSuites.class).orElse(null);

  private StorageFixture fixture = new StorageFixture(new NoEngine(), Path.of("."));

  /**
   * Returns the engine that must satisfy the contract. A standalone suite overrides this method. A
   * suite nested in {@link EngineSuites} obtains the engine from there.
   */
  protected EngineUnderTest engine() {
    if (enclosingSuites == null) {
      throw new IllegalStateException(
          getClass()
              + " does not specify an engine: override engine(), or nest the suite in a subclass of"
              + " EngineSuites");
    }
    return enclosingSuites.engine();
  }

  @BeforeEach
  final void openFixture() {
    fixture = new StorageFixture(engine(), directory.resolve("store"));
    fixture.open();
  }

  @AfterEach
  final void closeFixture() {
    fixture.close();
  }

  protected final StorageFixture fixture() {
    return fixture;
  }

  protected final Storage storage() {
    return fixture.storage();
  }

  protected final ManualTimeSource time() {
    return fixture.time();
  }

  /** Returns a directory outside the store, which is deleted after the test. */
  protected final Path scratch(String name) {
    return directory.resolve(name);
  }

  /** Writes a batch and waits for its receipt. */
  protected final WriteReceipt write(Mutation... mutations) {
    return await(begin(mutations));
  }

  /** Writes a batch without waiting for its receipt. */
  protected final CompletableFuture<WriteReceipt> begin(Mutation... mutations) {
    return storage().write(WriteBatch.of(mutations)).toCompletableFuture();
  }

  /** Writes a batch that must be applied, and returns the outcome of its first mutation. */
  protected final Outcome apply(Mutation... mutations) {
    WriteReceipt receipt = write(mutations);
    assertThat(receipt.applied()).as("applied: %s", receipt).isTrue();
    return receipt.outcome(0);
  }

  protected final Outcome append(QueueId queue, String text) {
    return apply(appendOf(queue, text));
  }

  /** Appends messages with the bodies "m0", "m1" and so on to {@code ORDERS}. */
  final List<Outcome> appendNumbered(int count) {
    return IntStream.range(0, count).mapToObj(i -> append(ORDERS, "m" + i)).toList();
  }

  /** Appends messages with bodies of the given size. */
  final void appendSized(QueueId queue, int count, int bodyBytes) {
    for (int i = 0; i < count; i++) {
      apply(new Mutation.Append(queue, SampleMessages.sized(queue, bodyBytes)));
    }
  }

  /** Returns the mutation that {@link #append} writes. */
  protected static Mutation.Append appendOf(QueueId queue, String text) {
    return new Mutation.Append(queue, SampleMessages.message(queue, text));
  }

  /** Holds one message as a transaction whose check-back is due after one minute. */
  protected final Outcome hold(HoldId id, QueueId queue, String text) {
    return apply(holdOf(id, queue, text));
  }

  /** Returns the mutation that {@link #hold} writes. */
  protected final Mutation.Hold holdOf(HoldId id, QueueId queue, String text) {
    return new Mutation.Hold(
        id,
        queue,
        SampleMessages.message(queue, text),
        HoldKind.TRANSACTION,
        time().nowMs() + 60_000,
        Bytes.utf8("attributes of " + text));
  }

  protected final void put(String key, String value) {
    apply(putOf(key, value));
  }

  /** Returns the mutation that {@link #put} writes. */
  protected static Mutation.Put putOf(String key, String value) {
    return new Mutation.Put(TABLE, Bytes.utf8(key), Bytes.utf8(value));
  }

  /**
   * Returns all readable messages of the queue, and verifies their queue id and that their offsets
   * have no gaps.
   */
  protected final List<Message> readAll(QueueId queue) {
    return readAll(storage(), queue);
  }

  /** Returns the bodies of the messages of {@link #readAll(QueueId)}. */
  protected final List<String> texts(QueueId queue) {
    return texts(readAll(queue));
  }

  static List<String> texts(List<Message> messages) {
    return messages.stream().map(SampleMessages::textOf).toList();
  }

  /** Returns the body of the message at the given position. */
  final Optional<String> textAt(long position) {
    return storage().log().at(position).map(SampleMessages::textOf);
  }

  /**
   * Returns a query without a time range, whose limit is large enough for a small result to be
   * complete.
   */
  static Query query(String topic, Field field, String value) {
    return new Query(topic, field, value, 0, Long.MAX_VALUE, 1_000, Optional.empty());
  }

  /**
   * Reads a list page by page, each page starting after the last entry of the previous one, and
   * returns all entries.
   */
  static <T> List<T> inPages(int limit, Function<Optional<T>, List<T>> pages) {
    List<T> all = new ArrayList<>();
    List<T> page = pages.apply(Optional.empty());
    while (!page.isEmpty()) {
      assertThat(page).hasSizeLessThanOrEqualTo(limit);
      all.addAll(page);
      page = pages.apply(Optional.of(page.getLast()));
    }
    return all;
  }

  /** Returns an empty in-memory store that shares the clock of the store under test. */
  final InMemoryStorage model(UnaryOperator<StorageSettings> overrides) {
    StorageSettings settings = StorageSettings.defaults(scratch("the model has no files"));
    return InMemoryStorage.openInline(
        overrides.apply(settings), new StorageContext(time(), Disk.real()));
  }

  protected final QueueBounds bounds(QueueId queue) {
    return storage().log().bounds(queue);
  }

  protected static List<HoldId> ids(List<HoldEntry> entries) {
    return entries.stream().map(HoldEntry::id).toList();
  }

  /** Returns a hold id derived from a small number. */
  protected static HoldId id(long number) {
    return new HoldId(number * 0x9E3779B97F4A7C15L, number);
  }

  /**
   * Returns all readable messages of a queue in the given store, and verifies their queue id and
   * that their offsets have no gaps.
   */
  static List<Message> readAll(Storage storage, QueueId queue) {
    QueueBounds bounds = storage.log().bounds(queue);
    List<Message> all = new ArrayList<>();
    long next = bounds.min();
    while (next < bounds.max()) {
      try (MessageBatch batch = storage.log().read(queue, next, PAGE)) {
        assertThat(batch.messages())
            .as("messages of %s at %s within %s", queue, next, bounds)
            .isNotEmpty();
        for (Message message : batch.messages()) {
          assertThat(message.queueOffset()).as("offset in %s", queue).isEqualTo(next++);
          assertThat(message.queueId()).isEqualTo(queue);
          all.add(message.copy());
        }
      }
    }
    return all;
  }

  /** Waits for the stage and returns its result, or throws the store's original exception. */
  protected static <T> T await(CompletionStage<T> stage) {
    try {
      return stage.toCompletableFuture().get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RuntimeException cause) {
        throw cause;
      }
      throw new AssertionError("a store must fail with unchecked exceptions only", e.getCause());
    } catch (TimeoutException e) {
      throw new AssertionError("the store did not respond within " + TIMEOUT_SECONDS + " s", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted while waiting for the store", e);
    }
  }

  /** A placeholder until the first test opens the real fixture. */
  private record NoEngine() implements EngineUnderTest {
    @Override
    public io.escrowmq.spi.storage.StorageProvider provider() {
      throw new IllegalStateException("no engine yet");
    }
  }
}
