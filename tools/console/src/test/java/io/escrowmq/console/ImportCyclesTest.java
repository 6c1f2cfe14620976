package io.escrowmq.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The console's modules must not import each other, directly or through other modules. */
final class ImportCyclesTest {

  /** Matches static imports, re-exports, side-effect imports and dynamic imports. */
  private static final Pattern IMPORT =
      Pattern.compile("\\b(?:from|import)\\s*\\(?\\s*['\"](\\.[^'\"]+)['\"]");

  @Test
  void theConsoleHasNoImportCycle() {
    Map<Path, String> sources = new TreeMap<>();
    ConsoleSource.scripts().forEach(file -> sources.put(file, ConsoleSource.text(file)));

    assertThat(sources).isNotEmpty();
    assertThat(modulesInCycles(sources))
        .as("modules in an import cycle; move the shared code to the folder 'parts'")
        .isEmpty();
  }

  @Test
  void anIndirectCycleIsFound() {
    Map<Path, String> sources =
        Map.of(
            Path.of("main.js"), "import {a} from './pages/a.js';",
            Path.of("pages/a.js"), "import './b.js';",
            Path.of("pages/b.js"), "export {c} from \"../parts/c.js\";",
            Path.of("parts/c.js"), "const a = await import('../pages/a.js');");

    assertThat(modulesInCycles(sources))
        .containsExactlyInAnyOrder(
            Path.of("pages/a.js"), Path.of("pages/b.js"), Path.of("parts/c.js"));
  }

  private static List<Path> modulesInCycles(Map<Path, String> sources) {
    return sources.keySet().stream()
        .filter(module -> transitiveImports(module, sources).contains(module))
        .toList();
  }

  private static Set<Path> transitiveImports(Path start, Map<Path, String> sources) {
    Set<Path> reached = new HashSet<>();
    Deque<Path> pending = new ArrayDeque<>(List.of(start));
    while (!pending.isEmpty()) {
      Path module = pending.remove();
      for (Matcher match = IMPORT.matcher(sources.getOrDefault(module, "")); match.find(); ) {
        Path imported = module.resolveSibling(match.group(1)).normalize();
        if (reached.add(imported)) {
          pending.add(imported);
        }
      }
    }
    return reached;
  }
}
