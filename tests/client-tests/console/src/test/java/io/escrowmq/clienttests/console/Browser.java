package io.escrowmq.clienttests.console;

import static org.awaitility.Awaitility.await;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;

/**
 * Chromium without a window. What it is asked to do waits until the page lets it, with a deadline.
 */
final class Browser implements AutoCloseable {

  private static final Duration AWAIT_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration LOOK = Duration.ofMillis(50);
  private static final List<String> CHROMIUM =
      List.of("chromium", "chromium-browser", "google-chrome");

  private static final String UNREADABLE = script("/unreadable.js");

  /** Misses a part of newer browsers that nobody uses here. Held, so that its level stays. */
  private static final Logger SELENIUM = Logger.getLogger("org.openqa.selenium");

  private final ChromeDriver driver;
  private String console = "";

  private Browser(ChromeDriver driver) {
    this.driver = driver;
  }

  /** Starts it; the tests are left out on a machine that lacks what it needs. */
  static Browser start() {
    Optional<Path> browser =
        CHROMIUM.stream().flatMap(name -> installed(name).stream()).findFirst();
    Optional<Path> service = installed("chromedriver");
    if (browser.isEmpty() || service.isEmpty()) {
      // ./mq test shows these lines at its end.
      System.out.println("left out: ConsoleIT (the console) needs chromium and chromedriver");
      Assumptions.abort("needs chromium and chromedriver");
    }
    SELENIUM.setLevel(Level.SEVERE);
    ChromeOptions options = new ChromeOptions();
    options.setBinary(browser.orElseThrow().toFile());
    options.addArguments(
        "--headless=new",
        "--disable-gpu",
        "--disable-quic",
        "--disable-background-networking",
        "--disable-component-update",
        "--disable-sync",
        "--no-first-run",
        "--lang=en-GB",
        "--window-size=1280,900");
    if ("root".equals(System.getProperty("user.name"))) {
      options.addArguments("--no-sandbox"); // it does not start without
    }
    ChromeDriverService driver =
        new ChromeDriverService.Builder()
            .usingDriverExecutable(service.orElseThrow().toFile())
            .usingAnyFreePort()
            .build();
    return new Browser(new ChromeDriver(driver, options));
  }

  private static Optional<Path> installed(String program) {
    return Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
        .map(folder -> Path.of(folder, program))
        .filter(Files::isExecutable)
        .findFirst();
  }

  private static String script(String name) {
    try (InputStream file = Objects.requireNonNull(Browser.class.getResourceAsStream(name))) {
      return new String(file.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Says where the console is. */
  void at(String address) {
    console = address;
  }

  /** Opens a page by what stands in the address after {@code #/}. */
  void open(String page) {
    driver.get(console + "#/" + page);
  }

  /** Goes back to the page before. */
  void back() {
    driver.navigate().back();
  }

  /** What stands in the address after {@code #/}. */
  String page() {
    return Objects.requireNonNull(driver.getCurrentUrl()).replaceFirst(".*#/", "");
  }

  /** Meanwhile pages believe that it is so much later, and are as wide as on a phone. */
  void onAPhone(Duration later, Runnable look) {
    Object clock =
        driver
            .executeCdpCommand(
                "Page.addScriptToEvaluateOnNewDocument", Map.of("source", clockAhead(later)))
            .get("identifier");
    driver.executeCdpCommand(
        "Emulation.setDeviceMetricsOverride",
        Map.of("width", 390, "height", 844, "deviceScaleFactor", 1, "mobile", true));
    leave();
    try {
      look.run();
    } finally {
      driver.executeCdpCommand("Emulation.clearDeviceMetricsOverride", Map.of());
      driver.executeCdpCommand(
          "Page.removeScriptToEvaluateOnNewDocument",
          Map.of("identifier", Objects.requireNonNull(clock)));
      leave();
    }
  }

  private static String clockAhead(Duration time) {
    return """
    const Now = Date;
    Date = class extends Now {
      constructor(...parts) {
        parts.length > 0 ? super(...parts) : super(Date.now());
      }
      static now() {
        return Now.now() + %d;
      }
    };
    """
        .formatted(time.toMillis());
  }

  /** Texts that people could not read on this page, in light and in dark, each with its fault. */
  List<?> unreadable() {
    return Stream.of("light", "dark")
        .map(theme ->
            driver.executeScript(
                "document.documentElement.dataset.theme = '" + theme + "';" + UNREADABLE))
        .flatMap(faults -> ((List<?>) Objects.requireNonNull(faults)).stream())
        .toList();
  }

  /** Opens an empty page instead. */
  void leave() {
    driver.get("about:blank");
  }

  /** Clicks a button or link that says this, in the dialog if one is open. */
  void click(String text) {
    click(By.xpath("//*[self::a or self::button or self::summary][contains(., '" + text + "')]"));
  }

  /** Clicks a field by its name, for example a box to tick. */
  void tick(String name) {
    click(By.cssSelector("[name='" + name + "']"));
  }

  /** Chooses from a list that is known by its label. */
  void choose(String label, String option) {
    click(By.cssSelector("select[aria-label='" + label + "'] option[value='" + option + "']"));
  }

  void click(By what) {
    patiently(
        "click " + what,
        () -> {
          visible(what).click();
          return true;
        });
  }

  /** Writes into a field in place of what is in it. */
  void write(String field, String text) {
    write(By.name(field), text);
  }

  void write(By field, String text) {
    patiently(
        "write into " + field,
        () -> {
          WebElement input = visible(field);
          input.clear();
          input.sendKeys(text);
          return true;
        });
  }

  /** Presses keys wherever the focus is. */
  void press(CharSequence... keys) {
    driver.switchTo().activeElement().sendKeys(keys);
  }

  void enter(String field, String text) {
    write(field, text);
    press(Keys.ENTER);
  }

  /** Waits until the page says all of this. */
  void sees(String... texts) {
    // One call, because the browser may be on its way to another document.
    Object before = driver.executeScript("return document.body?.innerText");
    patiently(
        "see " + List.of(texts) + " in: " + before,
        () -> {
          String said = text();
          return Stream.of(texts).allMatch(said::contains);
        });
  }

  /** Waits until the page does not say this any more. */
  void seesNoMore(String text) {
    patiently("see no more " + text, () -> !text().contains(text));
  }

  boolean shows(By what) {
    return !driver.findElements(what).isEmpty();
  }

  String text() {
    return driver.findElement(By.tagName("body")).getText();
  }

  /** What came over the network since the page was loaded, headers included. */
  long loadedBytes() {
    Object bytes =
        driver.executeScript(
            "return performance.getEntries().reduce((sum, it) => sum + (it.transferSize ?? 0), 0)");
    return ((Number) Objects.requireNonNull(bytes)).longValue();
  }

  /** What a style of the page computes to, for example its background. */
  String style(String property) {
    return driver.findElement(By.tagName("body")).getCssValue(property);
  }

  /** An open dialog is all that can be used. */
  private WebElement visible(By what) {
    List<WebElement> dialogs = driver.findElements(By.cssSelector("dialog[open]"));
    List<WebElement> found =
        dialogs.isEmpty()
            ? driver.findElements(what)
            : driver.findElements(what).stream()
                .filter(it -> isIn(dialogs.getFirst(), it))
                .toList();
    return found.stream()
        .filter(WebElement::isDisplayed)
        .filter(WebElement::isEnabled)
        .findFirst()
        .orElseThrow();
  }

  private boolean isIn(WebElement dialog, WebElement element) {
    return Boolean.TRUE.equals(
        driver.executeScript("return arguments[0].contains(arguments[1])", dialog, element));
  }

  private static void patiently(String what, Callable<Boolean> action) {
    await(what).atMost(AWAIT_TIMEOUT).pollInterval(LOOK).ignoreExceptions().until(action);
  }

  @Override
  public void close() {
    driver.quit();
  }
}
