package io.escrowmq.clienttests.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.openqa.selenium.Keys;

/**
 * Measures the server's CPU time for a page that is left open, and the download size of the first
 * page.
 */
@Tag("campaign")
final class PageLoadIT {

  private static final Duration LOOK = Duration.ofSeconds(30);
  private static final double MAX_PERCENT = 2;
  private static final long MAX_BYTES = 300_000;
  private static final List<String> PAGES =
      List.of(
          "overview",
          "transactions",
          "topics",
          "topics/orders",
          "groups",
          "groups/mailer",
          "messages?topic=orders",
          "dead-letters/stock",
          "delayed",
          "cluster",
          "access",
          "audit");

  @Test
  void anOpenPageIsHardlyNoticed() throws Exception {
    // Start the browser first, so that nothing else starts on a machine without one.
    try (Browser browser = Browser.start();
        TroubledServerFixture evening = TroubledServerFixture.begin(Engine.COMMITLOG.settings())) {
      browser.at(evening.console());
      browser.open("overview");
      browser.write("user", TroubledServerFixture.ADMIN);
      browser.enter("secret", TroubledServerFixture.SECRET);
      browser.sees("Overview", TroubledServerFixture.ADMIN);
      long loaded = browser.loadedBytes();
      System.out.println("first page: " + loaded + " bytes");
      Map<String, Double> whole = new TreeMap<>();
      for (String page : PAGES) {
        browser.open(page);
        browser.press(
            Keys.SHIFT); // Without a key press for five minutes, a page assumes that the user has
        // left.
        whole.put(page, percentOfACore(evening));
      }
      // Measure the idle server last, because a server that has just started is busier.
      browser.leave();
      double idle = percentOfACore(evening);
      whole.forEach((page, percent) ->
          System.out.printf(
              Locale.ROOT,
              "%5.2f %% of a core, without a page %.2f %%: %s%n",
              percent,
              idle,
              page));
      assertThat(loaded).isLessThan(MAX_BYTES);
      assertThat(whole)
          .allSatisfy(
              (page, percent) -> assertThat(percent - idle).as(page).isLessThan(MAX_PERCENT));
    }
  }

  private static double percentOfACore(TroubledServerFixture evening) {
    // Skip the first load and the JIT compilation, which do not represent the steady state.
    pass(LOOK.dividedBy(6));
    Duration before = evening.cpuTime();
    pass(LOOK);
    return 100.0 * evening.cpuTime().minus(before).toMillis() / LOOK.toMillis();
  }

  private static void pass(Duration time) {
    await().atMost(time.multipliedBy(2)).pollDelay(time).until(() -> true);
  }
}
