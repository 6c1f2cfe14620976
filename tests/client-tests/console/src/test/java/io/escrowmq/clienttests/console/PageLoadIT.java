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

/** What a page that somebody left open costs the server, and what the first one loads. */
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
    // First the browser: on a machine without one, nothing else is started.
    try (Browser browser = Browser.start();
        Evening evening = Evening.begin(Engine.COMMITLOG.settings())) {
      browser.at(evening.console());
      browser.open("overview");
      browser.write("user", Evening.ADMIN);
      browser.enter("secret", Evening.SECRET);
      browser.sees("Overview", Evening.ADMIN);
      long loaded = browser.loadedBytes();
      System.out.println("first page: " + loaded + " bytes");
      Map<String, Double> whole = new TreeMap<>();
      for (String page : PAGES) {
        browser.open(page);
        browser.press(Keys.SHIFT); // without a key for five minutes a page takes nobody to be there
        whole.put(page, percentOfACore(evening));
      }
      // Last: a server that has just started is busier.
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

  private static double percentOfACore(Evening evening) {
    // What the page's first look costs, and the compiler, is not what it costs for hours.
    pass(LOOK.dividedBy(6));
    Duration before = evening.cpuTime();
    pass(LOOK);
    return 100.0 * evening.cpuTime().minus(before).toMillis() / LOOK.toMillis();
  }

  private static void pass(Duration time) {
    await().atMost(time.multipliedBy(2)).pollDelay(time).until(() -> true);
  }
}
