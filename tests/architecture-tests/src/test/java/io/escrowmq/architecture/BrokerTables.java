package io.escrowmq.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaField;
import io.escrowmq.device.topics.rows.DeviceTable;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the tables of the storage SPI that the server's code writes. */
final class BrokerTables {
  private static final Pattern PUT =
      Pattern.compile("(?:new (?:Mutation\\.)?Put|LinkTables\\.put)\\(\\s*([^,]+),");
  private static final Pattern CONSTANT = Pattern.compile("(?:(\\w+)\\.)?([A-Z_0-9]+)");

  /**
   * The classes whose tables come from a {@link DeviceTable}, a checked caller, or a copied store.
   */
  private static final Set<String> FORWARDERS =
      Set.of(
          "CatalogKind",
          "LinkTables",
          "ReceivedPacketIds",
          "SessionWriter",
          "SharedGroupStarter",
          "StoreCopy");

  private BrokerTables() {}

  /** Returns the classes of the server, without the kits and the libraries for applications. */
  static Stream<JavaClass> serverClasses() {
    return ArchitectureTest.SERVER.stream()
        .filter(type ->
            !Modules.of(type)
                .orElseThrow()
                .matches(".*testkit|storage\\.check|inbox|journal|tables"));
  }

  /** Reads the sources, because the compiler replaces constants with their values. */
  static Set<String> names() throws IOException {
    Set<String> names = new TreeSet<>();
    Stream.of(DeviceTable.values()).map(DeviceTable::table).forEach(names::add);
    List<String> modules = Repository.modules();
    for (JavaClass type : serverClasses().filter(BrokerTables::putsRows).toList()) {
      String topLevel = type.getName().replaceFirst("\\$.*", "");
      Path source =
          modules.stream()
              .map(it ->
                  Repository.ROOT.resolve(
                      it + "/src/main/java/" + topLevel.replace('.', '/') + ".java"))
              .filter(Files::exists)
              .findFirst()
              .orElseThrow();
      String text = Files.readString(source);
      PUT.matcher(text)
          .results()
          .forEach(put ->
              resolve(ArchitectureTest.SERVER.get(topLevel), text, put.group(1))
                  .ifPresent(names::add));
    }
    return names;
  }

  private static boolean putsRows(JavaClass type) {
    return type.getCodeUnitCallsFromSelf().stream()
        .anyMatch(call -> call.getTargetOwner().getSimpleName().matches("Put|LinkTables"));
  }

  private static Optional<String> resolve(JavaClass writer, String source, String argument) {
    Matcher constant = CONSTANT.matcher(argument);
    if (!constant.matches()) {
      assertThat(writer.getSimpleName())
          .as("%s writes to the table %s: name a constant instead", writer.getName(), argument)
          .isIn(FORWARDERS);
      return Optional.empty();
    }
    JavaClass owner = writer;
    if (constant.group(1) != null) {
      Matcher imported =
          Pattern.compile("import (\\S+\\." + constant.group(1) + ");").matcher(source);
      owner =
          ArchitectureTest.SERVER.get(
              imported.find()
                  ? imported.group(1)
                  : writer.getPackageName() + "." + constant.group(1));
    }
    return Optional.of(valueOf(owner.getField(constant.group(2))).orElseThrow());
  }

  /** Returns the value of a compile-time constant, without loading its class. */
  static Optional<String> valueOf(JavaField field) {
    try (InputStream in =
        field.getOwner().getSource().orElseThrow().getUri().toURL().openStream()) {
      return ClassFile.of().parse(in.readAllBytes()).fields().stream()
          .filter(it -> it.fieldName().equalsString(field.getName()))
          .flatMap(it -> it.findAttribute(Attributes.constantValue()).stream())
          .map(it -> it.constant().constantValue().toString())
          .findFirst();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
