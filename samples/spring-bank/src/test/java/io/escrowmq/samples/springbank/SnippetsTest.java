package io.escrowmq.samples.springbank;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests that each snippet that the manual quotes from a sample is in that sample, word for word.
 */
class SnippetsTest {

  private static final Path ROOT = Path.of("..", "..");
  private static final Pattern SNIPPET =
      Pattern.compile("<!-- cut from (\\S+) -->\n```\\w+\n(.*?)```", Pattern.DOTALL);

  private record Snippet(Path page, Path source, String text) {

    /** Whether the sample contains the snippet, possibly with more indentation. */
    boolean isInItsSource() throws IOException {
      String code = Files.readString(source);
      return IntStream.of(0, 2, 4, 6)
          .mapToObj(blanks -> text.replaceAll("(?m)^(?=.)", " ".repeat(blanks)))
          .anyMatch(code::contains);
    }
  }

  @Test
  void snippetsAreCutFromTheSamples() throws IOException {
    List<Snippet> snippets;
    try (Stream<Path> pages = Files.walk(ROOT.resolve("docs"))) {
      snippets =
          Stream.concat(Stream.of(ROOT.resolve("README.md")), pages)
              .filter(page -> page.toString().endsWith(".md"))
              .flatMap(SnippetsTest::snippetsOf)
              .toList();
    }
    assertThat(snippets)
        .extracting(Snippet::page)
        .contains(
            ROOT.resolve("README.md"),
            ROOT.resolve("docs/reference/spring.md"),
            ROOT.resolve("docs/guide/python-and-node.md"));
    for (Snippet snippet : snippets) {
      assertThat(snippet.isInItsSource()).as(snippet.toString()).isTrue();
    }
  }

  private static Stream<Snippet> snippetsOf(Path page) {
    try {
      Matcher matcher = SNIPPET.matcher(Files.readString(page));
      return matcher
          .results()
          .map(found -> new Snippet(page, ROOT.resolve(found.group(1)), found.group(2)));
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }
}
