package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.model.AccessModifier;
import japicmp.model.JApiBehavior;
import japicmp.model.JApiChangeStatus;
import japicmp.model.JApiClass;
import japicmp.model.JApiCompatibility;
import japicmp.model.JApiCompatibilityChangeType;
import japicmp.model.JApiField;
import japicmp.model.JApiMethod;
import japicmp.model.JApiParameter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Programs that were compiled against an earlier version still compile and run: nothing public is
 * gone or changed. Additions pass, if nobody has to implement them.
 */
final class ApiTest {
  static final Path SOURCE_TREE = Path.of("..", "..");

  /** The modules of {@code clients} that have no classes, or only internal ones. */
  private static final Set<String> WITHOUT_API =
      Set.of("escrowmq-bom", "escrowmq-openmessaging-core");

  /** The first release of each new library. The library has no baseline until that release. */
  private static final Map<Api, String> FIRST_RELEASES = Map.of(Api.OUTBOX, "1.0.0");

  @Test
  void everyLibraryForApplicationsIsChecked() throws IOException {
    try (Stream<Path> folders = Files.list(SOURCE_TREE.resolve("clients"))) {
      assertThat(
              folders
                  .filter(folder -> Files.exists(folder.resolve("pom.xml")))
                  .map(folder -> folder.getFileName().toString())
                  .filter(library -> !WITHOUT_API.contains(library)))
          .as(
              "add a new library to Api, to this module's pom and to docs/reference/compatibility.md")
          .isNotEmpty()
          .isSubsetOf(Stream.of(Api.values()).map(Api::artifact).toList());
    }
  }

  @ParameterizedTest
  @EnumSource
  void nothingPublicIsGone(Api api) throws IOException {
    byte[] built = ApiClasses.jar(api.classes(SOURCE_TREE));
    List<Path> baselines =
        Api.releases().stream().map(api::baseline).filter(Files::exists).toList();
    assertThat(baselines.isEmpty())
        .as(
            "%s has no baseline exactly if its entry in FIRST_RELEASES is not yet recorded",
            api.artifact())
        .isEqualTo(
            FIRST_RELEASES.containsKey(api) && !Api.releases().contains(FIRST_RELEASES.get(api)));
    Set<ByteBuffer> compared = new HashSet<>();
    for (Path baseline : baselines) {
      // Releases with the same API have equal files.
      if (compared.add(ByteBuffer.wrap(Files.readAllBytes(baseline)))) {
        compare(api, baseline, built);
      }
    }
  }

  private static void compare(Api api, Path baseline, byte[] built) throws IOException {
    JarArchiveComparatorOptions options = new JarArchiveComparatorOptions();
    options.setAccessModifier(AccessModifier.PROTECTED);
    options.setNoAnnotations(true);
    options.getIgnoreMissingClasses().setIgnoreAllMissingClasses(true);
    List<JApiClass> classes =
        new JarArchiveComparator(options)
            .compare(
                new JApiCmpArchive(Files.readAllBytes(baseline), "baseline", "baseline"),
                new JApiCmpArchive(built, "built", "built"));
    Collection<String> broken = new TreeSet<>();
    classes.forEach(type -> broken.addAll(broken(api, type)));
    assertThat(classes).isNotEmpty();
    assertThat(broken)
        .as(
            "%s: programs written against %s would break. Keep the old member, marked as"
                + " deprecated, beside the new one; in an interface give new methods a default."
                + " See docs/reference/compatibility.md.",
            api.artifact(), baseline)
        .isEmpty();
  }

  private static Collection<String> broken(Api api, JApiClass type) {
    Collection<String> broken = new TreeSet<>();
    Stream<JApiCompatibility> members =
        Stream.of(type.getMethods(), type.getConstructors(), type.getFields())
            .<JApiCompatibility>flatMap(Collection::stream)
            .filter(member -> !isNewAnnotationElementWithDefault(member));
    Stream.concat(Stream.of(type), members)
        .forEach(member ->
            member.getCompatibilityChanges().stream()
                .filter(change -> !change.isBinaryCompatible() || !change.isSourceCompatible())
                .filter(change ->
                    change.getType() != JApiCompatibilityChangeType.CLASS_NOW_NOT_EXTENDABLE
                        || couldBeExtended(type))
                .filter(change ->
                    change.getType() != JApiCompatibilityChangeType.METHOD_ADDED_TO_INTERFACE
                        || api.isImplementedByUsers(type.getFullyQualifiedName()))
                .forEach(change ->
                    broken.add(
                        type.getFullyQualifiedName() + name(member) + ": " + change.getType())));
    return broken;
  }

  /** japicmp reports such an element as a new abstract method, although it breaks no program. */
  private static boolean isNewAnnotationElementWithDefault(JApiCompatibility member) {
    return member instanceof JApiMethod method
        && method.getChangeStatus() == JApiChangeStatus.NEW
        && method.getNewMethod().orElseThrow().getAttribute("AnnotationDefault") != null;
  }

  /** Baselines have nothing private: a class of which nobody could make one has no constructor. */
  private static boolean couldBeExtended(JApiClass type) {
    return type.getConstructors().stream()
        .anyMatch(it -> it.getChangeStatus() != JApiChangeStatus.NEW);
  }

  private static String name(JApiCompatibility member) {
    return switch (member) {
      case JApiBehavior method ->
          "."
              + method.getName()
              + method.getParameters().stream()
                  .map(JApiParameter::getType)
                  .collect(Collectors.joining(", ", "(", ")"));
      case JApiField field -> "." + field.getName();
      default -> "";
    };
  }
}
