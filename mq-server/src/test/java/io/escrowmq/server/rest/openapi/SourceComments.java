package io.escrowmq.server.rest.openapi;

import com.sun.source.doctree.DocCommentTree;
import com.sun.source.doctree.DocTree;
import com.sun.source.doctree.LinkTree;
import com.sun.source.doctree.LiteralTree;
import com.sun.source.doctree.ParamTree;
import com.sun.source.doctree.TextTree;
import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.DocTrees;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreePathScanner;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/** Reads the Javadoc from this project's sources, and converts it to Markdown. */
final class SourceComments {

  private static final Path PROJECT = Path.of("..");

  private final List<Path> roots;
  private final Set<String> read = new HashSet<>();
  private final Map<String, Comment> comments = new HashMap<>();

  private SourceComments(List<Path> roots) {
    this.roots = roots;
  }

  /**
   * A comment.
   *
   * @param text without its tags
   * @param parameters the description of each parameter, by name
   */
  record Comment(String text, Map<String, String> parameters) {

    private static final Comment NONE = new Comment("", Map.of());

    /** The first sentence, without its full stop. */
    String summary() {
      int end = text.indexOf(". ");
      String sentence = end < 0 ? text : text.substring(0, end);
      return sentence.endsWith(".") ? sentence.substring(0, sentence.length() - 1) : sentence;
    }
  }

  /** Reads the comments of the modules in the source tree. */
  static SourceComments ofProject() throws IOException {
    try (Stream<Path> folders = Files.walk(PROJECT, 3)) {
      return new SourceComments(
          folders.map(folder -> folder.resolve("src/main/java")).filter(Files::exists).toList());
    }
  }

  /** Returns the Javadoc of a type; empty for a type from outside this project. */
  Comment of(Class<?> type) {
    return find(type, type.getCanonicalName());
  }

  /** Returns the Javadoc of an enum constant. */
  Comment of(Class<?> type, String constant) {
    return find(type, type.getCanonicalName() + "#" + constant);
  }

  /** Returns the Javadoc of a method. */
  Comment of(Method method) {
    Class<?> type = method.getDeclaringClass();
    return find(type, type.getCanonicalName() + "#" + method.getName());
  }

  private Comment find(Class<?> type, String name) {
    Class<?> outermost = type;
    while (outermost.getEnclosingClass() != null) {
      outermost = outermost.getEnclosingClass();
    }
    if (read.add(outermost.getName())) {
      String file = outermost.getName().replace('.', '/') + ".java";
      Optional<Path> source =
          roots.stream().map(root -> root.resolve(file)).filter(Files::exists).findFirst();
      source.ifPresent(this::read);
    }
    return comments.getOrDefault(name, Comment.NONE);
  }

  private void read(Path source) {
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, null)) {
      JavacTask task =
          (JavacTask)
              compiler.getTask(
                  null, files, _ -> {}, List.of(), null, files.getJavaFileObjects(source));
      DocTrees trees = DocTrees.instance(task);
      for (CompilationUnitTree unit : task.parse()) {
        new Scanner(trees, unit.getPackageName().toString()).scan(unit, null);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Notes the comments of types and methods by their names. */
  private final class Scanner extends TreePathScanner<Void, Void> {

    private final DocTrees trees;
    private String name;

    Scanner(DocTrees trees, String packageName) {
      this.trees = trees;
      this.name = packageName;
    }

    @Override
    public Void visitClass(ClassTree type, Void unused) {
      String outer = name;
      name = outer + "." + type.getSimpleName();
      note(name);
      super.visitClass(type, null);
      name = outer;
      return null;
    }

    @Override
    public Void visitMethod(MethodTree method, Void unused) {
      note(name + "#" + method.getName());
      return null;
    }

    @Override
    public Void visitVariable(VariableTree variable, Void unused) {
      note(name + "#" + variable.getName());
      return null;
    }

    private void note(String about) {
      DocCommentTree comment = trees.getDocCommentTree(getCurrentPath());
      if (comment != null) {
        Map<String, String> parameters = new HashMap<>();
        for (DocTree tag : comment.getBlockTags()) {
          if (tag instanceof ParamTree parameter) {
            parameters.put(parameter.getName().toString(), text(parameter.getDescription()));
          }
        }
        comments.putIfAbsent(about, new Comment(text(comment.getFullBody()), parameters));
      }
    }
  }

  private static String text(List<? extends DocTree> trees) {
    List<String> parts = new ArrayList<>();
    for (DocTree tree : trees) {
      parts.add(
          switch (tree) {
            case TextTree text -> text.getBody();
            case LiteralTree literal -> "`" + literal.getBody().getBody() + "`";
            case LinkTree link ->
                "`" + link.getReference().getSignature().replaceFirst(".*[.#]", "") + "`";
            default -> " ";
          });
    }
    return String.join("", parts).replaceAll("\\s+", " ").strip();
  }
}
