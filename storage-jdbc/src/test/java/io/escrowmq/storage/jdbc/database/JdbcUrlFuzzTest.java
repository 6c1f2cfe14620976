package io.escrowmq.storage.jdbc.database;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Any URL is parsed or refused, and neither result shows the password. */
final class JdbcUrlFuzzTest {

  private static final String PASSWORD = "s3cret";
  private static final List<String> BEGINNINGS =
      List.of(
          "",
          "jdbc:mysql://",
          "jdbc:mysql://db/mq?",
          "jdbc:mariadb:",
          "jdbc:postgresql:",
          "jdbc:h2:");
  private static final List<String> PARTS =
      List.of(
          "db // / : , ? & &amp; = ; \\ % %26 @ [::1] address=(host=a) useSSL requireSSL sslMode= true false REQUIRED host="
              .split(" "));

  @Test
  void randomUrls() {
    long seed = Long.getLong("escrowmq.seed", 1);
    System.out.println("seed " + seed);
    Random random = new Random(seed);
    for (int round = 0; round < 200; round++) {
      check(
          random
              .ints(random.nextInt(8), 0, PARTS.size())
              .mapToObj(PARTS::get)
              .collect(Collectors.joining()));
    }
  }

  @Tag("campaign")
  @FuzzTest(maxDuration = "60s")
  void fuzz(byte[] bytes) {
    check(new String(bytes, UTF_8).replace(PASSWORD, "x"));
  }

  private static void check(String text) {
    for (String beginning : BEGINNINGS) {
      String url = beginning + text;
      String separator = url.strip().startsWith("jdbc:h2:") ? ";" : url.contains("?") ? "&" : "?";
      assertThat(shown(url + separator + "password=" + PASSWORD)).as(url).doesNotContain(PASSWORD);
    }
  }

  private static String shown(String text) {
    try {
      JdbcUrl url = JdbcUrl.of(text);
      return url + " " + url.mySql() + DatabaseDriver.of(url).hosts(url);
    } catch (IllegalArgumentException refusal) {
      assertThat(refusal).hasMessageMatching("(?s).*(URL|no dialect).*");
      return refusal.getMessage();
    }
  }
}
