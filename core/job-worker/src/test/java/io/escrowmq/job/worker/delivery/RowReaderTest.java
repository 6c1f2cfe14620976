package io.escrowmq.job.worker.delivery;

import static io.escrowmq.job.worker.delivery.DeliveryFixture.script;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.codec.OriginalPlace;
import io.escrowmq.light.Received;
import io.escrowmq.light.internal.StoredMessage;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RowReaderTest {
  private final DeliveryFixture job = new DeliveryFixture();

  private static String read(DeliveredTable table, Received message) {
    return new RowReader(table).read(message, message.body()).values().toString();
  }

  @Test
  void theStoredFormatsAreFixed() {
    assertThat(job.apply("a INT", "x").delivery().declarations())
        .isEqualTo(
"""
[{"script":"CREATE TABLE `revenue` (`a` INT) WITH ('deliver-to' = 'destination');","written":true,\
"columns":[{"target":"a","type":"INT","origin":"sales.x","key":false,"required":false,"dropped":false}],\
"untilMs":9223372036854775807,"conflict":""}]\
""");
    assertThat(job.result("{}").properties()).hasToString("{sql-declaration=d5939ec1342a}");
    assertThat(new MessageVersion(36, -1, 10, 35).text()).isEqualTo("10 -1 a z");
    assertThat(OriginalPlace.PROPERTY + "=" + new OriginalPlace(36, 1, 10, 35).text())
        .isEqualTo("EMQ_ORIGINAL_PLACE=36 1 10 35");
    assertThat(resent("36 1 10 35").text()).isEqualTo("10 15u a z");
  }

  @Test
  void aDeadLetterWithoutAPlaceIsOldWhateverItsSendTime() {
    MessageVersion delivered = MessageVersion.of(job.message("{}"));
    assertThat(resent("").isOlderThan(delivered)).isTrue();
  }

  /** Returns the version of a resent dead letter whose send time is in the future. */
  private static MessageVersion resent(String place) {
    ByteBuffer empty = ByteBuffer.allocate(0);
    return MessageVersion.of(
        "",
        new StoredMessage(
            "revenue", 0, 1_000_000_000_000_000L, 0, Long.MAX_VALUE, 0, empty, "", empty),
        place);
  }

  @Test
  void aResultFollowsSeveralRenamesAlsoBackToItsOwnDeclaration() {
    job.storeUnchecked(script("a INT, b INT", "", "x, y"));
    Received withoutId = job.message("{'a':1,'b':2}");
    Received result = job.result("{'a':1,'b':2}");
    job.apply("a INT, b INT", "x + 1, y");
    job.apply("c INT, b INT", "x + 1, y");
    job.apply("c INT, a INT", "x + 1, y");
    DeliveredTable table = job.apply("a INT, b INT", "y, x + 1");
    assertThat(List.of(read(table, withoutId), read(table, result))).containsOnly("{b=1, a=2}");
    assertThat(read(table, job.result("{'a':1,'b':2}"))).isEqualTo("{a=1, b=2}");
  }

  @Test
  void aResultKeepsItsFormatAndItsUnitOfTime() {
    job.apply(script("a TIMESTAMP(3)", "'format' = 'raw', 'epoch' = 'seconds', ", "t"), 0);
    Received result = job.result("60");
    DeliveredTable table = job.apply(script("a TIMESTAMP(3)", "'epoch' = 'millis', ", "t"), 0);
    assertThat(read(table, result)).isEqualTo("{a=1970-01-01T00:01:00Z}");
    assertThat(new RowReader(table).checkForWebHook(result, result.body())).as("is JSON").isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "b INT, a INT | x, y | could belong in a or in b",
        "b INT | x | two of the former columns",
        "a INT, b INT, c INT NOT NULL | x, y, 1 | c requires a value"
      })
  void anAmbiguousChangeIsRefusedOrBlocksAResentResult(
      String columns, String select, String cause) {
    job.apply("a INT, b INT", "x, y");
    Received result = job.result("{'a':1,'b':2}");
    assertThatThrownBy(() -> job.apply(columns, select)).hasMessageContaining(cause);
    DeliveredTable table = job.apply(script(columns, "", select), Long.MAX_VALUE);
    assertThatThrownBy(() -> read(table, result)).hasMessageContaining(cause);
    assertThat(read(job.apply("a INT, b INT", "x, y"), result)).isEqualTo("{a=1, b=2}");
  }

  @Test
  void aChangedKeyOrFieldIsRefused() {
    job.apply("a INT, r ROW<`from` INT>, PRIMARY KEY (a) NOT ENFORCED", "x, ROW(y)");
    assertThatThrownBy(() -> job.apply("a INT, r ROW<`from` INT>", "x, ROW(y)"))
        .hasMessageContaining("PRIMARY KEY was [a]");
    assertThatThrownBy(
            () -> job.apply("a INT, r ROW<payer INT>, PRIMARY KEY (a) NOT ENFORCED", "x, ROW(y)"))
        .hasMessageContaining("other fields");
  }

  @Test
  void aForeignMessageIsRejectedIfTwoDeclarationsDisagree() {
    String zone = "SET 'table.local-time-zone' = '%s';";
    job.apply(zone.formatted("UTC") + script("a INT, t TIMESTAMP(3)", "", ""), 0);
    List<Received> ambiguous =
        List.of(job.message("{'a':1}"), job.message("{'t':'2025-01-01T00:00:00'}"));
    Received renamed = job.message("{'b':1}");
    DeliveredTable table =
        job.apply(zone.formatted("Asia/Tokyo") + script("b INT, t TIMESTAMP(3)", "", ""), 0);
    ambiguous.forEach(it ->
        assertThatThrownBy(() -> read(table, it)).hasMessageContaining("lost or read differently"));
    assertThat(read(table, renamed)).isEqualTo("{b=1, t=null}");
  }

  @Test
  void aValueUnderAnotherNameDoesNotBecomeNull() {
    DeliveredTable foreign = job.apply("a INT, r ARRAY<ROW<iban STRING>>", "");
    assertThatThrownBy(() -> read(foreign, job.message("{'A':1}")))
        .hasMessageContaining("A does not fill a");
    assertThatThrownBy(() -> read(foreign, job.message("{'r':[{'IBAN':'x'}]}")))
        .hasMessageContaining("r.IBAN");
    assertThat(read(foreign, job.message("{'a':1,'A':2}"))).isEqualTo("{a=1, r=null}");
    DeliveredTable own = job.apply("a INT", "x");
    assertThatThrownBy(() -> read(own, job.message("{'b':1}")))
        .hasMessageContaining("unknown declaration");
  }

  @Test
  void aTombstoneIsNotAValue() {
    DeliveredTable table = job.apply("a INT, b INT, PRIMARY KEY (a) NOT ENFORCED", "");
    for (Received it :
        List.of(
            job.message(""),
            job.stored(DeliveryFixture.outgoing("{'a':1}").property("TOMBSTONE", "true")))) {
      assertThatThrownBy(() -> read(table, it)).hasMessageContaining("deletions are not delivered");
      assertThatThrownBy(() -> new RowReader(table).checkForWebHook(it, it.body()))
          .hasMessageContaining("deletions");
    }
  }
}
