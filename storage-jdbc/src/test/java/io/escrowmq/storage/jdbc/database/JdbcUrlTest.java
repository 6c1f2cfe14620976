package io.escrowmq.storage.jdbc.database;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.storage.jdbc.JdbcStorageProvider;
import io.escrowmq.storage.jdbc.LogLines;
import io.escrowmq.storage.jdbc.journal.JournalCheck;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies the parsing of URLs, and that no message reveals a URL's password. */
class JdbcUrlTest {

  @TempDir private Path directory;

  @Test
  void theDriverGetsAllHostsIfTheUrlAsksItToBalanceThem() {
    String url = "jdbc:postgresql://db1,db2/bank";
    PostgresDriver driver = new PostgresDriver();

    assertThat(driver.hosts(JdbcUrl.of(url))).hasSize(2);
    assertThat(driver.hosts(JdbcUrl.of(url + "?loadBalanceHosts=true"))).containsExactly(url);
  }

  /** None of these databases exists. The password is {@code s3cret}, or has {@code t0p} in it. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "jdbc:postgresql://me:s3cret@127.0.0.1:1/bank",
        "jdbc:postgresql://me:s3cret@127.0.0.1/bank",
        "jdbc:postgresql://me:t0p/s3cret@127.0.0.1/bank",
        "jdbc:postgresql://me:s3cret?t0p@127.0.0.1:1/bank",
        "jdbc:postgresql:/me:s3cret@127.0.0.1:1/bank",
        "jdbc:postgresql:me:s3cret@127.0.0.1:1",
        "jdbc:postgresql://127.0.0.1:1/bank?user=me&password=s3cret",
        "jdbc:postgresql://127.0.0.1:1/bank?password=s3cret&t0p&t0p=1&user=me",
        "jdbc:postgresql://127.0.0.1:1/bank?user=me&password=s3cret%zz",
        "jdbc:postgresql://127.0.0.1:1/ba%nk?user=me&password=s3cret",
        "jdbc:postgresql://127.0.0.1:99999/bank?user=me&password=s3cret",
        "jdbc:postgresql://127.0.0.1:one/bank?user=me&password=s3cret",
        "jdbc:postgresql://127.0.0.1:1/bank;password=s3cret",
        "jdbc:postgres://me:s3cret@127.0.0.1:1/bank",
        "postgresql://me:s3cret@127.0.0.1:1/bank",
        "s3cret",
        "jdbc:mariadb://me:s3cret@127.0.0.1:1/bank",
        "jdbc:mariadb://127.0.0.1:1/bank?user=me&password=s3cret&t0p",
        "jdbc:mariadb://127.0.0.1:1,127.0.0.1:2/bank?user=me&password=s3cret",
        "jdbc:mysql://127.0.0.1:1/bank?user=me&password=s3cret&t0p=1",
        "jdbc:mariadb:127.0.0.1:1/bank?user=me&password=s3cret",
        "jdbc:h2:tcp://me:s3cret@127.0.0.1:1/bank",
        "jdbc:h2:mem:none;IFEXISTS=TRUE;USER=me;PASSWORD=s3cret;t0p=1",
        "jdbc:h2:mem:none;IFEXISTS=TRUE;USER=me;PASSWORD=s3cret;t0p",
        "jdbc:h2:mem:none?user=me&password=s3cret"
      })
  void noPasswordIsShown(String url) {
    try (LogLines log = new LogLines()) {
      StorageSettings settings =
          StorageSettings.defaults(directory)
              .withOptions(Map.of("url", url, "own-timeout-ms", "0"));
      Throwable refusal =
          catchThrowable(
              () -> new JdbcStorageProvider().open(settings, StorageContext.system()).close());
      Throwable another =
          catchThrowable(() ->
              new JournalCheck(new JournalCheck.JournalLocation(url, null, null, "t", "k", "s"))
                  .close());

      assertThat(refusal).isNotNull();
      assertThat(trace(refusal) + trace(another) + log.lines())
          .doesNotContain("s3cret")
          .doesNotContain("t0p");
    }
  }

  @Test
  void theSettingsDoNotShowThePasswordEither() {
    JdbcOptions options =
        JdbcOptions.of(
            Map.of("url", "jdbc:postgresql://db/bank?password=s3cret", "password", "s3cret"));
    assertThat(options.toString() + options.url()).contains("//db/bank").doesNotContain("s3cret");
  }

  @Test
  void parametersAreReadAsTheDriverReadsThem() {
    JdbcUrl postgresql =
        JdbcUrl.of("jdbc:postgresql://a,b:5433/my%20bank?password=a%26b+c&ssl&service=my+bank");
    assertThat(postgresql.text()).isEqualTo("jdbc:postgresql://a,b:5433/my%20bank?service=my+bank");
    assertThat(postgresql.parameters()).isEqualTo(Map.of("password", "a&b c", "ssl", ""));

    JdbcUrl mariadb = JdbcUrl.of("jdbc:mariadb://[::1]:3307/bank?password=a%26b");
    assertThat(mariadb.text()).isEqualTo("jdbc:mariadb://[::1]:3307/bank");
    assertThat(mariadb.parameters()).isEqualTo(Map.of("password", "a%26b"));

    JdbcUrl h2 = JdbcUrl.of("jdbc:h2:file:C:\\data\\bank;USER=me;PASSWORD=a\\;b;MODE=LEGACY");
    assertThat(h2.text()).isEqualTo("jdbc:h2:file:C:\\data\\bank;USER=me");
    assertThat(h2.parameters()).isEqualTo(Map.of("password", "a;b", "mode", "LEGACY"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "jdbc:postgresql:bank",
        "jdbc:postgresql://db/",
        "jdbc:postgresql:///bank",
        "jdbc:postgresql://?service=bank",
        "jdbc:postgresql://[::1]:5432/bank",
        "jdbc:mariadb://db",
        "jdbc:mariadb:sequential://address=(host=db)(port=1)(type=primary),db_2:3307/bank",
        "jdbc:h2:mem:",
        "jdbc:h2:~/bank@home",
        "jdbc:h2:tcp://db:9092/~/bank"
      })
  void everyOtherFormStaysAsItIs(String url) {
    assertThat(JdbcUrl.of(url).text()).isEqualTo(url);
  }

  @Test
  void aRefusalShowsTheFormThatIsRight() {
    assertThatThrownBy(() -> JdbcUrl.of("jdbc:postgresql://me:s3cret@db/bank"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("jdbc:postgresql://host:5432/database?name=value")
        .hasMessageContaining("use the separate settings for user and password");
  }

  private static String trace(Throwable failure) {
    StringWriter text = new StringWriter();
    if (failure != null) {
      failure.printStackTrace(new PrintWriter(text, true));
    }
    return text.toString();
  }
}
