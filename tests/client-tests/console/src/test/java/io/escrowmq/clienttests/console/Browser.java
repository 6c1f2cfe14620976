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
import org.openqa.selenium.OutputType;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.interactions.Actions;

/** Drives a headless Chromium. Each action waits, with a timeout, until the page allows it. */
final class Browser implements AutoCloseable {

  private static final Duration AWAIT_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration LOOK = Duration.ofMillis(50);
  private static final List<String> CHROMIUM =
      List.of("chromium", "chromium-browser", "google-chrome");

  private static final String UNREADABLE = script("/unreadable.js");

  /**
   * Selenium warns that it lacks an unused module for newer browsers. The field keeps the logger's
   * level from being garbage-collected.
   */
  private static final Logger SELENIUM = Logger.getLogger("org.openqa.selenium");

  private final ChromeDriver driver;
  private String console = "";

  private Browser(ChromeDriver driver) {
    this.driver = driver;
  }

  /** Starts the browser, or skips the tests if Chromium or its driver is missing. */
  static Browser start() {
    Optional<Path> browser =
        CHROMIUM.stream().flatMap(name -> installed(name).stream()).findFirst();
    Optional<Path> service = installed("chromedriver");
    if (browser.isEmpty() || service.isEmpty()) {
      // ./mq test repeats this line in its summary.
      System.out.println("left out: ConsoleIT (the console) needs chromium and chromedriver");
      Assumptions.abort("needs chromium and chromedriver");
    }
    SELENIUM.setLevel(Level.SEVERE);
    ChromeOptions options = new ChromeOptions();
    options.setExperimentalOption(
        "prefs",
        Map.of(
            "download.default_directory",
            Path.of("target", "downloads").toAbsolutePath().toString()));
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
      options.addArguments("--no-sandbox"); // Chromium does not start without this option.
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

  /** Sets the console's base URL. */
  void at(String address) {
    console = address;
  }

  /** Opens the page whose URL has this path after {@code #/}. */
  void open(String page) {
    driver.get(console + "#/" + page);
  }

  /** Goes back to the page before. */
  void back() {
    driver.navigate().back();
  }

  /** Returns the part of the current URL after {@code #/}. */
  String page() {
    return Objects.requireNonNull(driver.getCurrentUrl()).replaceFirst(".*#/", "");
  }

  /** Runs an action with the browser's clock advanced, and with the viewport of a phone. */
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

  /**
   * Returns the unreadable texts of the page, in the light and the dark theme, each with the cause.
   */
  List<?> unreadable() {
    return Stream.of("light", "dark")
        .map(theme ->
            driver.executeScript(
                "document.documentElement.dataset.theme = '" + theme + "';" + UNREADABLE))
        .flatMap(faults -> ((List<?>) Objects.requireNonNull(faults)).stream())
        .toList();
  }

  /** Saves the window as {@code target/screenshots/NAME.png}. */
  void screenshot(String name) {
    try {
      Path folder = Files.createDirectories(Path.of("target", "screenshots"));
      Files.write(folder.resolve(name + ".png"), driver.getScreenshotAs(OutputType.BYTES));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Leaves the console by opening a blank page. */
  void leave() {
    driver.get("about:blank");
  }

  /** Clicks the button or link with this text. If a dialog is open, looks only in the dialog. */
  void click(String text) {
    click(By.xpath("//*[self::a or self::button or self::summary][contains(., '" + text + "')]"));
  }

  /** Clicks a field by its name, for example a box to tick. */
  void tick(String name) {
    click(By.cssSelector("[name='" + name + "']"));
  }

  /** Selects an option in the list that has this label. */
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

  /** Drags the pointer to the right from the middle of an element. */
  void drag(By element, int pixels) {
    new Actions(driver).clickAndHold(visible(element)).moveByOffset(pixels, 0).release().perform();
  }

  /** Replaces the contents of a field. */
  void write(String field, String text) {
    write(By.name(field), text);
  }

  void write(By field, String text) {
    patiently(
        "write into " + field,
        () -> {
          WebElement input = visible(field);
          // WebElement.clear fires no input event, so a refresh of the page would restore the text.
          driver.executeScript(
              "arguments[0].value = ''; arguments[0].dispatchEvent(new Event('input', {bubbles: true}))",
              input);
          input.sendKeys(text);
          return true;
        });
  }

  /** Sets a value that the keyboard cannot enter in the same way in every browser. */
  void setValue(String field, String value) {
    patiently(
        "set " + field,
        () -> {
          driver.executeScript(
              "arguments[0].value = arguments[1]; arguments[0].dispatchEvent(new Event('input'))",
              visible(By.name(field)),
              value);
          return true;
        });
  }

  String value(String field) {
    return Objects.requireNonNull(visible(By.name(field)).getDomProperty("value"));
  }

  /** Answers the page's requests whose URL has this part, until the page is loaded anew. */
  void mockResponses(String urlPart, String json) {
    driver.executeScript(
        """
        const [part, json] = arguments;
        const real = fetch;
        window.fetch = async (url, ...more) => String(url).includes(part) ? new Response(json) : real(url, ...more);
        """,
        urlPart,
        json);
  }

  /** Presses keys wherever the focus is. */
  void press(CharSequence... keys) {
    driver.switchTo().activeElement().sendKeys(keys);
  }

  void enter(String field, String text) {
    write(field, text);
    press(Keys.ENTER);
  }

  /** Waits until the page shows all these texts. */
  void sees(String... texts) {
    // Uses a single call, because the browser may be navigating to another document.
    Object before = driver.executeScript("return document.body?.innerText");
    patiently(
        "see " + List.of(texts) + " in: " + before,
        () -> {
          String said = text();
          return Stream.of(texts).allMatch(said::contains);
        });
  }

  /** Waits until a field has this value. */
  void awaitValue(String field, String value) {
    patiently(
        "see " + value + " in " + field,
        () -> value.equals(visible(By.name(field)).getDomProperty("value")));
  }

  /** Waits until the page no longer shows the text. */
  void seesNoMore(String text) {
    patiently("see no more " + text, () -> !text().contains(text));
  }

  boolean shows(By what) {
    return !driver.findElements(what).isEmpty();
  }

  String text() {
    return driver.findElement(By.tagName("body")).getText();
  }

  /** Returns the bytes transferred since the page was loaded, including headers. */
  long loadedBytes() {
    Object bytes =
        driver.executeScript(
            "return performance.getEntries().reduce((sum, it) => sum + (it.transferSize ?? 0), 0)");
    return ((Number) Objects.requireNonNull(bytes)).longValue();
  }

  /**
   * Loads a page anew, and returns the milliseconds until the page has an element and no list is
   * loading.
   */
  long loadMs(String page, String selector) {
    leave();
    open(page);
    Object ms =
        driver.executeAsyncScript(
            """
            const [selector, done] = arguments;
            const check = () => document.querySelector(selector) && !document.querySelector('.waiting')
              ? done(performance.now()) : setTimeout(check, 10);
            check();
            """,
            selector);
    return ((Number) Objects.requireNonNull(ms)).longValue();
  }

  /** Returns the computed value of a CSS property of the page, for example its background. */
  String style(String property) {
    return driver.findElement(By.tagName("body")).getCssValue(property);
  }

  /** Finds a visible element. If a dialog is open, looks only in the dialog. */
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
