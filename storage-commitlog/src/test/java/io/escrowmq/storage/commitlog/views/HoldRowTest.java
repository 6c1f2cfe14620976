package io.escrowmq.storage.commitlog.views;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.storage.commitlog.log.IndexKeys;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

class HoldRowTest {

  @Test
  void partitionsFollowTheRowOfEarlierReleases() {
    HoldEntry entry =
        new HoldEntry(new HoldId(1, 2), new QueueId("t", 0), HoldKind.DELAY, 3, 4, Bytes.EMPTY);
    IndexKeys keys = IndexKeys.wrap(new long[] {5, 6}, new byte[] {7, 8}, 2);
    byte[] row = new HoldRow(entry, new BodyRef(1, 0, 1), keys).encode();
    assertThat(row).endsWith(6, 7, 8);
    assertThat(HoldRow.decode(entry.kind(), entry.id(), row).encode()).isEqualTo(row);

    HoldRow earlier = HoldRow.decode(entry.kind(), entry.id(), Arrays.copyOf(row, row.length - 2));
    assertThat(earlier.entry()).isEqualTo(entry);
    assertThat(earlier.keys().hash(1)).isEqualTo(6);
    assertThat(earlier.keys().partition(1)).isEqualTo(IndexKeys.UNKNOWN_PARTITION);
  }
}
