package io.escrowmq.rehearsal.site;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The code blocks of the production guide, the runbooks and the recovery page, for one database.
 * The line before a block names its step: {@code <!-- rehearsal: STEP -->} or {@code <!--
 * rehearsal: STEP on VENDOR -->}. A step can have several blocks.
 */
public record Manual(List<Block> blocks) {
  private static final List<String> PAGES =
      List.of(
          "docs/operating/production.md",
          "docs/operating/runbooks.md",
          "docs/operating/recovery.md");
  private static final Pattern BLOCK =
      Pattern.compile(
          "(?ms)(?:^<!-- rehearsal: ([a-z-]+)(?: on (postgresql|mysql))? -->\n)?^```(\\w*)\n(.*?)^```$");

  /**
   * A script, a file whose first line is a comment with its path, or an application's properties.
   *
   * @param source the page and line
   */
  public record Block(String step, String language, String text, String source) {
    boolean isScript() {
      return language.equals("sh");
    }

    String file() {
      if (!text.startsWith("# /")) {
        throw new RehearsalFailure(
            source + ": begin the block with its file's path, as in # /etc/name");
      }
      return text.substring("# ".length(), text.indexOf('\n'));
    }
  }

  /** Reads the pages of a source tree. */
  public static Manual read(Path tree, Vendor vendor) throws IOException {
    List<Block> blocks = new ArrayList<>();
    for (String page : PAGES) {
      blocks.addAll(parse(page, Files.readString(tree.resolve(page)), vendor));
    }
    return new Manual(List.copyOf(blocks));
  }

  static List<Block> parse(String page, String text, Vendor vendor) {
    List<Block> blocks = new ArrayList<>();
    Matcher block = BLOCK.matcher(text);
    while (block.find()) {
      String source = page + ":" + text.substring(0, block.start(4)).lines().count();
      if (block.group(1) == null) {
        // A block without a language is a diagram.
        if (!block.group(3).isEmpty()) {
          throw new RehearsalFailure(
              source + ": put <!-- rehearsal: STEP --> before the block, and run the step");
        }
      } else if (block.group(2) == null || block.group(2).equals(vendor.id())) {
        blocks.add(new Block(block.group(1), block.group(3), block.group(4), source));
      }
    }
    return blocks;
  }

  /** Returns the blocks with changed texts, for machines that stand in for the manual's. */
  Manual map(UnaryOperator<String> change) {
    return new Manual(
        blocks.stream()
            .map(it -> new Block(it.step(), it.language(), change.apply(it.text()), it.source()))
            .toList());
  }

  List<Block> step(String name) {
    List<Block> found = blocks.stream().filter(block -> block.step().equals(name)).toList();
    if (found.isEmpty()) {
      throw new RehearsalFailure("No block is marked <!-- rehearsal: " + name + " --> in " + PAGES);
    }
    return found;
  }
}
