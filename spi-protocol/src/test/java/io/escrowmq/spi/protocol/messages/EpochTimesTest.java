package io.escrowmq.spi.protocol.messages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.protocol.BrokerException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A time is read as it was meant, or refused with the cause. */
final class EpochTimesTest {

  @ParameterizedTest
  @CsvSource({
    "0, 0",
    "1, 1",
    "1970-01-01T00:00:00Z, 0",
    "1798000000000, 1798000000000",
    "2020-01-01T08:00:00+08:00, 1577836800000",
    "2020-01-01T08:00:00.25 08:00, 1577836800250",
    "2020-01-01 00:00:00+00, 1577836800000",
    "2020-01-01 05:30:00.123456+05:30, 1577836800123",
    "2019-12-31 20:30:00-03:30, 1577836800000",
    "2019-12-31 23:30:00-0030, 1577836800000",
    "2020-01-01T01:00:00+0100, 1577836800000",
    "2020-01-01 01:00:00 +0100, 1577836800000",
    "2020-01-01T08:00:00 0800, 1577836800000",
    "2020-01-01 01:00:00 01, 1577836800000",
    "2020-01-01T00:00Z, 1577836800000",
    "' 2020-01-01 00:00:00 UTC ', 1577836800000",
    "2020-01-01 05:30:00 UTC+5:30, 1577836800000",
    "2020-01-01T01:00+01:00[Europe/Paris], 1577836800000",
    "2020/1/1 8:00 Asia/Shanghai, 1577836800000",
    "'2020-01-01 00:00:00,5Z', 1577836800500",
    "1/1/2020 12:00 AM GMT, 1577836800000",
    "12/31/2019 7:00:00 PM -05:00, 1577836800000",
    "31.12.2019 23:00 -01, 1577836800000",
    "9999-12-31T23:59:59Z, 253402300799000",
    "9223372036854775807, 9223372036854775807"
  })
  void accepts(String text, long ms) {
    assertThat(EpochTimes.parseMs("at", text)).isEqualTo(ms);
  }

  @ParameterizedTest
  @CsvSource({
    "60, duration",
    "1798000000, looks like seconds",
    "1970-01-21T19:26:40Z, looks like seconds",
    "1798000000000000, microseconds",
    "1798000000000000000, nanoseconds",
    "+58946-01-01T00:00:00Z, microseconds",
    "99999999999999999999, is not a time",
    "1798000000.5, is not a time",
    "2020-01-01T08:00:00, is not a time",
    "2020-01-01T08:00:00, with Z or an offset",
    "1798000000000.0, a whole number",
    "2020-01-01 08:00:00, no time zone",
    "2020-01-01, no time of day",
    "2020-01-01 08:00 15, time zone is unknown",
    "2020-01-01 08:00:00 CST, several meanings",
    "2020-01-01 08:00:00 Europe/Atlantis, time zone is unknown",
    "2027-03-28 02:30 Europe/Berlin, skips it",
    "2027-10-31 02:30 Europe/Berlin, repeats it",
    "3/4/2027 08:30Z, either order",
    "28/3/27 08:30Z, four digits",
    "2027-02-30 08:30Z, date does not exist",
    "2027-02-20 25:30Z, time of day does not exist",
    "2027-02-20 13:30 PM Z, from 1 to 12",
    "2027-02-20 08:30+25, offset is out of range",
    "1.798E+12, rounded"
  })
  void refusesWithTheCause(String text, String cause) {
    assertThatThrownBy(() -> EpochTimes.parseMs("at", text))
        .isInstanceOfSatisfying(
            BrokerException.class, it -> assertThat(it.describe()).contains("'at'", cause));
  }

  @Test
  void onlyMillisecondsPassForAnyTimeOfThisCentury() {
    long seed = Long.getLong("escrowmq.seed", 1);
    Random random = new Random(seed);
    for (int i = 0; i < 1_000; i++) {
      long ms = random.nextLong(946_684_800_000L, 4_102_444_800_000L);
      String iso =
          DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(
              Instant.ofEpochMilli(ms).atOffset(ZoneOffset.ofHours(random.nextInt(-12, 15))));
      for (String text : new String[] {Long.toString(ms), iso, iso.replace('+', ' ')}) {
        assertThat(EpochTimes.parseMs("at", text)).as("seed %s: %s", seed, text).isEqualTo(ms);
      }
      for (long wrong : new long[] {ms / 1_000, ms * 1_000, ms * 1_000_000}) {
        assertThatThrownBy(() -> EpochTimes.checkMs("at", wrong), "seed %s: %s", seed, wrong)
            .isInstanceOf(BrokerException.class);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "now, 1798000000000",
    "90s, 1797999910000",
    "30m, 1797998200000",
    "12h, 1797956800000",
    "7d, 1797395200000",
    "999999999d, 0",
    "2020-01-01, 1577836800000"
  })
  void onlyQueriesAcceptDatesAndAges(String text, long ms) {
    assertThat(EpochTimes.parseQueryMs("from", text, 1_798_000_000_000L)).isEqualTo(ms);
    assertThatThrownBy(() -> EpochTimes.parseMs("deliverAt", text))
        .isInstanceOf(BrokerException.class);
  }

  @ParameterizedTest
  @CsvSource({"12M", "-1h", "1.5h", "2026-02-30", "28.12.2026"})
  void queriesRefuseOtherForms(String text) {
    assertThatThrownBy(() -> EpochTimes.parseQueryMs("from", text, 0))
        .isInstanceOfSatisfying(
            BrokerException.class, it -> assertThat(it.describe()).contains(text, "12h"));
  }
}
