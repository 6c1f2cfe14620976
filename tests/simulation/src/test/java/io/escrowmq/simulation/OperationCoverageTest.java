package io.escrowmq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.archive.ArchiveAdmin;
import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.DeviceServices;
import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Every operation of the broker is called by the simulation, or is listed with a reason. */
class OperationCoverageTest {
  private static final String LIST = "unsimulated-operations.txt";

  @Test
  void everyOperationIsSimulatedOrListedWithAReason() throws Exception {
    Path classes = Path.of(getClass().getProtectionDomain().getCodeSource().getLocation().toURI());
    Set<String> unsimulated = operations();
    unsimulated.removeAll(calls(classes));
    List<String> listed = listed(classes.resolve(LIST));

    assertThat(unsimulated.stream().filter(it -> !listed.contains(it)))
        .as("operations that need a step (docs/internals/simulation.md), or a reason in " + LIST)
        .isEmpty();
    assertThat(listed.stream().filter(it -> !unsimulated.contains(it)))
        .as("entries of " + LIST + " that are simulated or do not exist")
        .isEmpty();
  }

  /** Returns the methods of all services that can be reached from the broker's entry points. */
  private static Set<String> operations() {
    Set<String> operations = new TreeSet<>();
    Set<Class<?>> seen =
        new HashSet<>(
            Set.of(
                BrokerServices.class, BrokerAdmin.class, DeviceServices.class, ArchiveAdmin.class));
    Deque<Class<?>> unvisited = new ArrayDeque<>(seen);
    while (!unvisited.isEmpty()) {
      for (Method method : unvisited.remove().getMethods()) {
        if (!isOperation(method)) {
          continue;
        }
        if (!isService(method.getReturnType())) {
          operations.add(method.getDeclaringClass().getSimpleName() + "." + method.getName());
        } else if (seen.add(method.getReturnType())) {
          unvisited.add(method.getReturnType());
        }
      }
    }
    return operations;
  }

  private static boolean isOperation(Method method) {
    return !Modifier.isStatic(method.getModifiers())
        && method.getDeclaringClass().getName().startsWith("io.escrowmq.");
  }

  private static boolean isService(Class<?> type) {
    return type.isInterface()
        && !type.isSealed()
        && type.getName().matches("io\\.escrowmq\\.(spi\\.protocol|broker)\\..*");
  }

  /**
   * Returns the methods that the simulation's bytecode refers to, so that no claim can be outdated.
   */
  private static Set<String> calls(Path classes) throws IOException {
    Set<String> calls = new HashSet<>();
    try (Stream<Path> files = Files.walk(classes)) {
      for (Path file :
          files
              .filter(it -> it.getFileName().toString().matches("(?!.*Test).*\\.class"))
              .toList()) {
        for (PoolEntry entry : ClassFile.of().parse(file).constantPool()) {
          if (entry instanceof MemberRefEntry member) {
            calls.add(
                member.owner().asInternalName().replaceFirst(".*[/$]", "")
                    + "."
                    + member.name().stringValue());
          }
        }
      }
    }
    return calls;
  }

  /** Reads paragraphs that consist of a reason and of lines with a service and its methods. */
  private static List<String> listed(Path file) throws IOException {
    List<String> listed = new ArrayList<>();
    for (String paragraph : Files.readString(file).split("\n\n", -1)) {
      assertThat(paragraph)
          .as("a paragraph of " + LIST + " begins with its reason")
          .startsWith("# ");
      paragraph
          .lines()
          .filter(line -> !line.startsWith("#"))
          .map(line -> List.of(line.split(":? +", -1)))
          .forEach(words ->
              words.stream()
                  .skip(1)
                  .forEach(method -> listed.add(words.getFirst() + "." + method)));
    }
    return listed;
  }
}
