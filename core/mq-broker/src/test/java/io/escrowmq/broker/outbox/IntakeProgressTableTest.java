package io.escrowmq.broker.outbox;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.outbox.IntakeProgress.StoredRow;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

final class IntakeProgressTableTest {
  private static final Bytes MOVED = Bytes.utf8("moved/00000000000000ab");
  private static final Bytes TIMES = Bytes.utf8("times/00000000000000ab");

  @AutoClose
  private final Storage storage =
      InMemoryStorage.openInline(
          StorageSettings.defaults(Path.of("unused")), StorageContext.system());

  private final IntakeProgress progress = new IntakeProgressTable(storage);

  @Test
  void theLastBatchNamesEachRowWithItsTime() {
    Bytes moved = put(MOVED, 2_000, 7, 9);
    put(TIMES, UUID.nameUUIDFromBytes(moved.toArray()).getLeastSignificantBits(), 2_000, 1_000);

    for (int repetition = 0; repetition < 2; repetition++) {
      assertThat(progress.fence(0xab).storedRows())
          .containsExactly(new StoredRow(7, 2_000, 2_000), new StoredRow(9, 1_000, 1_000));
    }
    assertThat(progress.fence(0xac).storedRows()).isEmpty();
  }

  @Test
  void theTimesOfAnotherBatchAreIgnored() {
    put(MOVED, 2_000, 7);
    put(TIMES, 1, 500);

    assertThat(progress.fence(0xab).storedRows())
        .containsExactly(new StoredRow(7, Long.MIN_VALUE, 2_000));
  }

  @Test
  void aBatchThatIsOnItsWayFails() {
    assertThat(progress.fence(0xab).storedRows()).isEmpty();
    assertThat(isApplied(Mutation.Require.ABSENT)).as("the first batch").isFalse();

    long version = storage.tables().get("intake", MOVED).orElseThrow().version();
    assertThat(isApplied(version)).isTrue();
    assertThat(progress.fence(0xab).storedRows()).isEmpty();
    assertThat(isApplied(version)).as("a later batch").isFalse();
  }

  private boolean isApplied(long version) {
    return StoreWrites.atomic(storage, new Mutation.Require("intake", MOVED, version)).applied();
  }

  private Bytes put(Bytes key, long... numbers) {
    ByteBuffer value = ByteBuffer.allocate(numbers.length * Long.BYTES);
    value.asLongBuffer().put(numbers);
    Bytes bytes = Bytes.wrap(value.array());
    StoreWrites.atomic(storage, new Mutation.Put("intake", key, bytes));
    return bytes;
  }
}
