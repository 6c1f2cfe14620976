package io.escrowmq.storage.jdbc.cost;

import com.sun.source.tree.BinaryTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.ExpressionTree;
import com.sun.source.tree.LiteralTree;
import com.sun.source.tree.Tree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreeScanner;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/**
 * A string in Java source code that begins like a query or a change of rows.
 *
 * @param template the text, with {@code %s} for each concatenated expression
 */
record SourceStatement(String className, String template) {
  private static final Pattern START =
      Pattern.compile(
          "(?i:with \\w+ as)|(select|insert|update|delete|merge into|replace into|SELECT|INSERT|UPDATE|DELETE) ?[ %]");
  private static final Pattern PLACEHOLDER =
      Pattern.compile("\\w*(%(\\d\\$)?[sd]|<\\w+>|\\$?\\{\\w+})\\w*");
  private static final Pattern VALUE =
      Pattern.compile(
          "'[^']*'|/\\*.*?\\*/|(?<!:):\\w+|\\b(true|false|null|epoch(?= from (clock|pg_postmaster)))\\b");
  private static final Pattern WORD = Pattern.compile("\\b[a-z_]\\w*");

  /**
   * Returns the keywords and names of a statement, each between spaces, and without bucket numbers.
   */
  static String words(String sql) {
    return WORD.matcher(VALUE.matcher(sql.toLowerCase(Locale.ROOT)).replaceAll(" "))
        .results()
        .map(word -> word.group().replaceFirst("_b\\d+$", ""))
        .map(word -> word.equals("distinctrow") ? "distinct" : word) // as in MySQL's digests
        .collect(Collectors.joining(" ", " ", " "));
  }

  /** Whether the {@link #words} of an executed statement have all fixed parts of the template. */
  boolean matches(String executed) {
    int from = 0;
    for (String part : PLACEHOLDER.split(template.replaceAll("'[^']*'", " "), -1)) {
      String words = words(part);
      if (!words.isBlank()) {
        int at = executed.indexOf(words, from);
        if (at < 0) {
          return false;
        }
        from = at + words.length() - 1;
      }
    }
    return true;
  }

  @Override
  public String toString() {
    return className + ": " + template;
  }

  static List<SourceStatement> findIn(Path folder) throws IOException {
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    List<SourceStatement> found = new ArrayList<>();
    try (Stream<Path> paths = Files.walk(folder);
        StandardJavaFileManager files =
            compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8)) {
      var sources =
          files.getJavaFileObjectsFromPaths(
              paths.filter(path -> path.toString().endsWith(".java")).toList());
      JavacTask parser = (JavacTask) compiler.getTask(null, files, null, null, null, sources);
      for (CompilationUnitTree unit : parser.parse()) {
        String name = Path.of(unit.getSourceFile().getName()).getFileName().toString();
        new StringScanner(name.replace(".java", ""), found).scan(unit, null);
      }
    }
    return found;
  }

  private static final class StringScanner extends TreeScanner<Void, Void> {
    private final String className;
    private final List<SourceStatement> found;

    StringScanner(String className, List<SourceStatement> found) {
      this.className = className;
      this.found = found;
    }

    @Override
    public Void scan(Tree tree, Void unused) {
      if (tree instanceof ExpressionTree expression) {
        String text = text(expression).replaceAll("\\s+", " ").stripLeading();
        if (START.matcher(text).lookingAt()) {
          found.add(new SourceStatement(className, text.strip()));
          return null;
        }
      }
      return super.scan(tree, null);
    }

    private static String text(ExpressionTree expression) {
      if (expression instanceof BinaryTree sum && sum.getKind() == Tree.Kind.PLUS) {
        return text(sum.getLeftOperand()) + text(sum.getRightOperand());
      }
      return expression instanceof LiteralTree literal && literal.getValue() instanceof String text
          ? text
          : "%s";
    }
  }
}
