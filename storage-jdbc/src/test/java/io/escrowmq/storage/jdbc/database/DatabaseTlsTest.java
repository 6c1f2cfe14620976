package io.escrowmq.storage.jdbc.database;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.tables.internal.DatabaseTls;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class DatabaseTlsTest {

  @ParameterizedTest
  @ValueSource(
      strings = {
        "jdbc:postgresql://db:5432/mq",
        "jdbc:postgresql://localhost,10.0.0.1/mq?sslrootcert=ca.crt&password=sslmode",
        "jdbc:postgresql://localhost.bank.example/mq",
        "jdbc:postgresql:mq?host=db",
        "jdbc:mysql://db:3306/mq?serverSslCert=ca.crt",
        "jdbc:mysql://[2001:db8::1]:3306/mq",
        "jdbc:mariadb:sequential://db1,db2/mq",
        "jdbc:mariadb://db/mq?requireSSL=true",
        "jdbc:mariadb://address=(host=db)(port=3306)/mq"
      })
  void anotherMachineIsVerified(String text) {
    JdbcUrl url = JdbcUrl.of(text);

    assertThat(url.parameters())
        .containsEntry(text.contains("postgresql") ? "sslmode" : "sslMode", "verify-full");
    url.mySql()
        .ifPresent(variants -> {
          assertThat(variants.forMariaDb()).contains(Map.entry("sslMode", "verify-full"));
          assertThat(variants.problems()).isEmpty();
        });
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "jdbc:postgresql://localhost:5432/mq",
        "jdbc:postgresql://127.1.2.3,[::1]:5432/mq",
        "jdbc:postgresql:mq",
        "jdbc:postgresql://db/mq?user=a&sslmode=disable",
        "jdbc:postgresql://db/mq?ssl=false",
        "jdbc:mysql://127.0.0.1/mq",
        "jdbc:mysql://db/mq?SSLMODE=REQUIRED",
        "jdbc:mysql://db/mq?user=a&amp;requireSSL=true",
        "jdbc:mariadb://db/mq?useSsl=false",
        "jdbc:mariadb://address=(host=localhost)(port=3306)/mq",
        "jdbc:h2:mem:mq"
      })
  void aLocalDatabaseAndAChosenModeStay(String url) {
    assertThat(DatabaseTls.withDefaultMode(url)).isEqualTo(url);
  }
}
