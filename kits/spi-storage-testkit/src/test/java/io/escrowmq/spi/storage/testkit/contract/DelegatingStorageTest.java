package io.escrowmq.spi.storage.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.DelegatingStorage;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class DelegatingStorageTest {

  private static final Bytes KEY = Bytes.utf8("key");
  private static final Mutation PUT = new Mutation.Put("callers", KEY, Bytes.EMPTY);

  @AutoClose
  private final RowAddingStorage storage =
      new RowAddingStorage(
          InMemoryStorage.open(
              StorageSettings.defaults(Path.of("unused")), StorageContext.system()));

  private final AtomicInteger callbacks = new AtomicInteger();

  @Test
  void additionalRowsAreWrittenWithTheBatchAndHaveNoOutcomes() {
    WriteReceipt receipt = storage.writeWithRow(callbacks::incrementAndGet, PUT).join();

    assertThat(receipt.outcomes()).hasSize(1);
    assertThat(callbacks).hasValue(1);
    assertThat(storage.tables().get("additional", KEY)).isPresent();
  }

  @Test
  void aBatchThatIsNotAppliedWritesNoRowAndRunsNoCallback() {
    Mutation unmet = new Mutation.Require("callers", KEY, 17);

    assertThat(storage.writeWithRow(callbacks::incrementAndGet, unmet, PUT).join().applied())
        .isFalse();
    assertThat(callbacks).hasValue(0);
    assertThat(storage.tables().get("additional", KEY)).isEmpty();
  }

  @Test
  void aCallbackThatThrowsFailsTheWrite() {
    RuntimeException failure = new IllegalStateException("the callback failed");
    Runnable failing =
        () -> {
          throw failure;
        };

    assertThat(storage.writeWithRow(failing, PUT))
        .failsWithin(Duration.ofMinutes(1))
        .withThrowableThat()
        .withCause(failure);
  }

  private static final class RowAddingStorage extends DelegatingStorage {

    RowAddingStorage(Storage storage) {
      super(storage);
    }

    CompletableFuture<WriteReceipt> writeWithRow(Runnable onApplied, Mutation... mutations) {
      Mutation row = new Mutation.Put("additional", KEY, Bytes.EMPTY);
      return writeWithRows(WriteBatch.of(mutations), List.of(row), onApplied).toCompletableFuture();
    }
  }
}
