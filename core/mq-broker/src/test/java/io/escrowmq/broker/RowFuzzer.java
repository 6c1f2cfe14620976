package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.testkit.Seeds;
import java.util.Arrays;
import java.util.Random;
import java.util.function.Function;

/**
 * Checks the decoder of a stored row: any bytes are reported as damage, or survive a round trip.
 */
public final class RowFuzzer<T> {
  private static final int MUTATIONS = 500;

  private final Function<TableRow, T> decoder;
  private final Function<T, Bytes> encoder;

  public RowFuzzer(Function<TableRow, T> decoder, Function<T, Bytes> encoder) {
    this.decoder = decoder;
    this.encoder = encoder;
  }

  public static Bytes valueOf(Mutation put) {
    return ((Mutation.Put) put).value();
  }

  public void check(byte[] bytes) {
    T value;
    try {
      value = decode(Bytes.of(bytes));
    } catch (IllegalStateException e) {
      assertThat(e.getMessage()).containsAnyOf("in the store is unreadable", "by a newer server");
      return;
    }
    assertThat(decode(encoder.apply(value))).isEqualTo(value);
  }

  /** Checks a valid row with the key {@code key}, all its truncations, and seeded mutations. */
  public void checkMutationsOf(T value) {
    Bytes row = encoder.apply(value);
    assertThat(decode(row)).isEqualTo(value);
    for (int length = 0; length < row.size(); length++) {
      check(Arrays.copyOf(row.toArray(), length));
    }
    Random random = new Random(Seeds.seed("RowFuzzer"));
    for (int round = 0; round < MUTATIONS; round++) {
      byte[] bytes = row.toArray();
      bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
      check(bytes);
    }
  }

  private T decode(Bytes value) {
    return decoder.apply(new TableRow(Bytes.utf8("key"), value, 1));
  }
}
