package io.escrowmq.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Checks the relative links of all Markdown files, and the manual's index. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ManualLinksTest {
  private static final Path INDEX = Repository.ROOT.resolve("docs/README.md");

  private Map<Path, MarkdownPage> repositoryPages = Map.of();

  @BeforeAll
  void readPages() throws IOException {
    repositoryPages = pagesBelow(Repository.ROOT);
    assertThat(repositoryPages).containsKey(INDEX);
  }

  @Test
  void noLinkOrAnchorIsBroken() {
    assertThat(brokenLinks(repositoryPages)).isEmpty();
  }

  @Test
  void everyPageIsReachableFromTheIndex() {
    assertThat(unreachable(repositoryPages, INDEX)).as("pages to add to " + INDEX).isEmpty();
  }

  @Test
  void brokenLinksAndUnreachablePagesAreReported(@TempDir Path folder) throws IOException {
    Path index =
        Files.writeString(
            folder.resolve("index.md"),
            """
            [a](a.md#the-mqyaml-file-1) [b](b.md) [c](a.md#comment) [d](#d) <img src="e.png">
            `[code](code.md)` [external](https://example.org/x)
            """);
    Files.writeString(
        folder.resolve("a.md"), "# The `mq.yaml` file\n".repeat(2) + "```\n# comment\n```");
    Path orphan = Files.writeString(folder.resolve("orphan.md"), "[back](index.md)");
    Map<Path, MarkdownPage> pages = pagesBelow(folder);

    assertThat(brokenLinks(pages))
        .map(line -> line.replace(index + ": ", ""))
        .containsExactly("b.md", "a.md#comment", "#d", "e.png");
    assertThat(unreachable(pages, index)).containsExactly(orphan);
  }

  private static List<String> brokenLinks(Map<Path, MarkdownPage> pages) {
    List<String> broken = new ArrayList<>();
    pages.forEach((file, page) -> {
      for (String link : page.links()) {
        Path target = target(file, link);
        MarkdownPage linked = pages.get(target);
        int hash = link.indexOf('#');
        boolean exists =
            linked == null || hash < 0
                ? Files.exists(target)
                : linked.anchors().contains(link.substring(hash + 1));
        if (!exists) {
          broken.add(file + ": " + link);
        }
      }
    });
    return broken;
  }

  /** Follows only links within the index's folder, because installations have no other pages. */
  private static Set<Path> unreachable(Map<Path, MarkdownPage> pages, Path index) {
    Map<Path, MarkdownPage> unvisited = new TreeMap<>(pages);
    unvisited.keySet().removeIf(file -> !file.startsWith(index.getParent()));
    visit(index, unvisited);
    return new TreeSet<>(unvisited.keySet());
  }

  private static void visit(Path file, Map<Path, MarkdownPage> unvisited) {
    MarkdownPage page = unvisited.remove(file);
    if (page != null) {
      page.links().forEach(link -> visit(target(file, link), unvisited));
    }
  }

  private static Path target(Path file, String link) {
    String path = link.replaceFirst("#.*", "");
    return path.isEmpty() ? file : file.resolveSibling(path).normalize();
  }

  /** Skips hidden folders, build output, downloads and Java sources. */
  private static Map<Path, MarkdownPage> pagesBelow(Path folder) throws IOException {
    Map<Path, MarkdownPage> pages = new TreeMap<>();
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(folder)) {
      for (Path entry : entries) {
        String name = entry.getFileName().toString();
        if (name.endsWith(".md")) {
          pages.put(entry, MarkdownPage.parse(Files.readString(entry)));
        } else if (Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)
            && !name.matches("\\..*|target|node_modules|java")) {
          pages.putAll(pagesBelow(entry));
        }
      }
    }
    return pages;
  }
}
