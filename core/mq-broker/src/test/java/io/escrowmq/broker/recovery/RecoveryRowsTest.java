package io.escrowmq.broker.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.testkit.Seeds;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

final class RecoveryRowsTest {

  private static final RecoveryId ID = RecoveryId.of(RecoveryKind.SENDER_REWOUND, "bank", "1");
  private static final List<Function<TableRow, Object>> DECODERS =
      List.of(
          RecoveryRows::report,
          RecoveryRows::closure,
          RecoveryRows::repair,
          RecoveryRows::period,
          RecoveryRows::message);

  @Test
  void rowsAreReadBackAndDamageIsReported() {
    Random random = new Random(Seeds.seed("RecoveryRowsTest"));
    for (int round = 0; round < 50; round++) {
      String text = "款,\"\n".repeat(random.nextInt(50));
      long n = random.nextLong();
      var report =
          new RecoveryReport(ID, RecoveryKind.SENDER_REWOUND, "bank", text, n, n / 2, n / 3);
      var closure = new RecoveryEvent.Closure(ID.text(), n, "ann", text, n / 2, n / 3);
      var period = new UnrepairedPeriod("bank", n, n / 2, text);
      var message =
          new RecoveryEvents.ListedMessage(
              round,
              new UnresolvedMessage(
                  "id",
                  "topic",
                  text,
                  -1,
                  n,
                  n / 2,
                  "hash",
                  UnresolvedMessage.Reason.NO_TRANSACTION));
      List<Object> values =
          List.of(report, closure, Map.entry(RepairKind.MESSAGES_RESENT, n), period, message);
      List<Mutation.Put> rows =
          List.of(
              RecoveryRows.put(report),
              RecoveryRows.put(ID, closure),
              RecoveryRows.put(ID, RepairKind.MESSAGES_RESENT, text, n),
              RecoveryRows.put(ID, period),
              RecoveryRows.put(ID, message));
      for (int type = 0; type < rows.size(); type++) {
        byte[] bytes = rows.get(type).value().toArray();
        assertThat(DECODERS.get(type).apply(rowOf(bytes))).isEqualTo(values.get(type));
        bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
        check(bytes);
      }
    }
  }

  @FuzzTest(maxDuration = "60s")
  void check(byte[] bytes) {
    for (Function<TableRow, Object> decoder : DECODERS) {
      try {
        assertThat(decoder.apply(rowOf(bytes))).isNotNull();
      } catch (IllegalStateException e) {
        assertThat(e).hasMessageStartingWith("a recovery report");
      }
    }
  }

  private static TableRow rowOf(byte[] value) {
    return new TableRow(RecoveryRows.key(ID, RecoveryRows.HEADER), Bytes.of(value), 1);
  }
}
