package io.escrowmq.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * What a browser gets: little, from nowhere else, and libraries as their projects published them.
 */
final class DeliveryTest {

  private static final long MAX_BYTES = 300_000;
  private static final Pattern REFERENCE = Pattern.compile("\"@version@/([^\"]+)\"");
  private static final Pattern IMPORT = Pattern.compile("from '(\\.[^']+)'");
  private static final Pattern LIBRARY =
      Pattern.compile("\\| (\\S+) \\| .* \\d+\\.\\d+\\.\\d+.* \\| .+ \\| ([0-9a-f]{64}) \\|");

  @Test
  void theFirstLoadIsSmall() {
    Set<String> files = firstLoad();
    assertThat(files)
        .contains("main.js", "vendor/htm-preact.js", "vendor/uplot.js", "app/frame.js");
    assertThat(files.stream().mapToLong(ConsoleSource::bytes).sum()).isLessThan(MAX_BYTES);
  }

  /** The page, what it names, what that imports, and the texts of one language. */
  private static Set<String> firstLoad() {
    Set<String> files = new LinkedHashSet<>(Set.of("index.html", "lang/en.json"));
    Deque<String> open = new ArrayDeque<>();
    for (Matcher file = REFERENCE.matcher(ConsoleSource.text("index.html")); file.find(); ) {
      open.add(file.group(1));
    }
    while (!open.isEmpty()) {
      String name = open.remove();
      if (files.add(name)) {
        for (Matcher next = IMPORT.matcher(ConsoleSource.text(name)); next.find(); ) {
          open.add(Path.of(name).resolveSibling(next.group(1)).normalize().toString());
        }
      }
    }
    return files;
  }

  @Test
  void librariesAreWhatTheirProjectsPublished() throws IOException {
    Map<String, String> listed = new TreeMap<>();
    for (Matcher row = LIBRARY.matcher(ConsoleSource.text("vendor/LIBRARIES.md")); row.find(); ) {
      listed.put(row.group(1), row.group(2));
    }
    Map<String, String> there = new TreeMap<>();
    try (Stream<Path> files = Files.list(ConsoleSource.FOLDER.resolve("vendor"))) {
      for (Path file : files.filter(it -> it.toString().matches(".*\\.(js|css)")).toList()) {
        there.put(file.getFileName().toString(), digest(Files.readAllBytes(file)));
      }
    }
    assertThat(there).isNotEmpty().isEqualTo(listed);
  }

  private static String digest(byte[] content) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(content));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  /** A backspace looks like nothing in an editor, and a pattern with it finds nothing. */
  @Test
  void scriptsHaveNoInvisibleCharacters() {
    assertThat(ConsoleSource.scripts())
        .isNotEmpty()
        .allSatisfy(script ->
            assertThat(ConsoleSource.text(script)).doesNotContainPattern("[\\p{Cntrl}&&[^\\n]]"));
  }

  /** The policy that the server sends forbids all of this; the page would be dead. */
  @Test
  void nothingComesFromElsewhereOrBecomesMarkup() {
    assertThat(ConsoleSource.text("index.html"))
        .doesNotContainPattern("<script>|<style>|\\son\\w+=|style=|https?:");
    String scripts =
        ConsoleSource.scripts().stream().map(ConsoleSource::text).collect(Collectors.joining());
    assertThat(scripts)
        .doesNotContainPattern(
            "innerHTML|outerHTML|insertAdjacentHTML|document\\.write|\\beval\\(|new"
                + " Function|https?://");
  }
}
