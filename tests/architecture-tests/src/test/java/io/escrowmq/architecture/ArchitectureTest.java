package io.escrowmq.architecture;

import static com.tngtech.archunit.core.domain.JavaModifier.FINAL;
import static com.tngtech.archunit.core.domain.JavaModifier.STATIC;
import static com.tngtech.archunit.core.domain.JavaModifier.SYNTHETIC;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.fields;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.AccessTarget.CodeUnitCallTarget;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaCall;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaField;
import com.tngtech.archunit.core.domain.JavaMethod;
import com.tngtech.archunit.core.domain.JavaPackage;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/**
 * The architecture of the server, as rules. A failure names the class, what it did and the rule it
 * broke.
 */
final class ArchitectureTest {
  private static final int MAX_INSTANCE_FIELDS = 12;
  private static final int MAX_SPI_METHODS = 12;

  /** The owners of a delivery state, which a limit must not split (ADR 39). */
  private static final Map<String, Integer> RAISED_FIELD_LIMITS = Map.of("GroupCursor", 20);

  /**
   * Where time and randomness enter the program; everything else receives them through its
   * constructor.
   */
  private static final String PROVIDERS = ".*(Clock|TimeSource|Randomness|RandomBytesSource)";

  private static final Map<String, Set<String>> AMBIENT_CALLS =
      Map.of(
          "java.lang.System", Set.of("currentTimeMillis", "nanoTime"),
          "java.lang.Thread", Set.of("sleep"),
          "java.util.concurrent.TimeUnit", Set.of("sleep"),
          "java.lang.Math", Set.of("random"),
          "java.time.Instant", Set.of("now"),
          "java.util.UUID", Set.of("randomUUID"),
          "java.util.Random", Set.of("<init>"),
          "java.security.SecureRandom", Set.of("<init>"),
          "java.util.concurrent.ThreadLocalRandom", Set.of("current"));

  private static final String COMPOSITION_ROOT_SUFFIX = "Components";

  /** The classes that the build generates from the gRPC protocol's definition. */
  private static final String GENERATED = "/io/escrowmq/protocol/grpc/v2/";

  /**
   * The copies of a packaged program's dependencies. The Class-Path of the program's manifest adds
   * them in {@code mvn verify}, even if this module's pom excludes them.
   */
  private static final String COPIED_DEPENDENCIES = "/target/lib/";

  /** The modules that an installation does not run: libraries for applications, and build tools. */
  private static final String NOT_SERVER_MODULES =
      "(benchmarks|clients|kits|samples|tests|tools/packaging)(/.*)?";

  static final JavaClasses SERVER =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .withImportOption(location -> !location.contains(GENERATED))
          .withImportOption(location -> !location.contains(COPIED_DEPENDENCIES))
          // Links and outbox relays use these client libraries, which have their own rules.
          .withImportOption(location -> !location.contains("/io/escrowmq/light/"))
          .withImportOption(location -> !location.contains("/io/escrowmq/outbox/"))
          .withImportOption(location -> !location.contains("/io/escrowmq/receiver/"))
          .importPackages("io.escrowmq");

  /** A module whose classes are not imported would follow every other rule. */
  @Test
  void everyServerModuleOfTheBuildIsChecked() throws IOException {
    List<Path> sourceRoots =
        Repository.modules().stream()
            .filter(module -> !module.matches(NOT_SERVER_MODULES))
            .map(module -> Repository.ROOT.resolve(module).resolve("src/main/java"))
            .filter(Files::isDirectory)
            .toList();

    assertThat(sourceRoots)
        .isNotEmpty()
        .allSatisfy(root ->
            assertThat(SERVER)
                .as("imported classes of %s", root)
                .anyMatch(type ->
                    Files.exists(root.resolve(type.getName().replace('.', '/') + ".java"))));
  }

  @Test
  void everyClassBelongsToAModule() {
    assertThat(SERVER).isNotEmpty();
    assertThat(SERVER).allSatisfy(type -> assertThat(Modules.of(type)).isPresent());
  }

  /** A module that is missing or empty would follow every other rule. */
  @Test
  void everyModuleOfTheTableIsSeen() {
    Set<String> seen =
        SERVER.stream()
            .filter(type -> !type.getSimpleName().equals("package-info"))
            .flatMap(type -> Modules.of(type).stream())
            .collect(Collectors.toSet());

    assertThat(seen)
        .as("modules with classes; a new one belongs into Modules.ARROWS and into this pom")
        .isEqualTo(Modules.ARROWS.keySet());
  }

  @Test
  void modulesFollowTheArrows() {
    classes()
        .should(condition("follow the arrows between modules", ArchitectureTest::wrongArrows))
        .check(SERVER);
  }

  @Test
  void librariesStayInTheirModules() {
    classes()
        .should(condition("use a library only where it lives", ArchitectureTest::strayLibraries))
        .check(SERVER);
  }

  @Test
  void packagesHaveNoCycles() {
    slices().matching("io.escrowmq.(**)").should().beFreeOfCycles().check(SERVER);
  }

  @Test
  void timeAndRandomnessAreInjected() {
    noClasses()
        .that(
            predicate(
                "are not clocks", type -> !outermost(type).getSimpleName().matches(PROVIDERS)))
        .should()
        .callCodeUnitWhere(
            new DescribedPredicate<JavaCall<?>>("it reads the time, sleeps or draws a number") {
              @Override
              public boolean test(JavaCall<?> call) {
                return isAmbient(call.getTarget());
              }
            })
        .check(SERVER);
  }

  /** The listed classes park until another thread unparks them. */
  @Test
  void nothingParksInPlaceOfSleeping() {
    noClasses()
        .that()
        .haveNameNotMatching(".*\\.(Signal|CheckScheduler|SessionTaskQueue)")
        .should()
        .callCodeUnitWhere(
            DescribedPredicate.describe(
                "it parks for a time instead of calling TimeSource.sleep",
                call -> call.getName().matches("parkNanos|parkUntil")))
        .check(SERVER);
  }

  /** A wait for a latch or semaphore that nothing signals is a sleep that no clock controls. */
  @Test
  void everyTimedWaitCanBeSignalled() {
    Map<JavaClass, Set<String>> calls =
        SERVER.stream()
            .flatMap(type -> type.getAccessesFromSelf().stream())
            .filter(it -> it.getTargetOwner().getSimpleName().matches("CountDownLatch|Semaphore"))
            .filter(it -> !it.getTarget().getFullName().endsWith(".await()"))
            .collect(
                Collectors.groupingBy(
                    it -> outermost(it.getOriginOwner()),
                    Collectors.mapping(it -> it.getName(), Collectors.toSet())));
    calls.values().removeIf(it -> !it.contains("await") && !it.contains("tryAcquire"));
    calls.values().removeIf(it -> !it.contains("<init>"));

    assertThat(calls)
        .isNotEmpty()
        .allSatisfy((type, names) ->
            assertThat(names)
                .as("%s should call TimeSource.sleep", type.getName())
                .containsAnyOf("countDown", "release"));
  }

  /**
   * Tomcat instantiates RequestDeadlineProtocol by name, and the packages of server-settings run
   * before there are beans.
   */
  @Test
  void theServersClassesShareOneTimeSource() {
    noClasses()
        .that()
        .resideInAPackage("io.escrowmq.server..")
        .and()
        .resideOutsideOfPackages("io.escrowmq.server.settings..", "io.escrowmq.server.checks..")
        .and()
        .haveNameNotMatching(".*\\.(EscrowServer|RequestDeadlineProtocol|MovableTimeSource)")
        .should()
        .callMethod("io.escrowmq.spi.storage.TimeSource", "system")
        .check(SERVER);
  }

  @Test
  void namesSayWhatAClassIs() {
    noClasses().should().haveNameMatching(".*(Helper|Helpers|Util|Utils|Impl)").check(SERVER);
  }

  @Test
  void nothingMutableIsStatic() {
    fields()
        .that()
        .areStatic()
        .and(field("are not synthetic", field -> !field.getModifiers().contains(SYNTHETIC)))
        .should()
        .beFinal()
        .andShould()
        .notHaveRawType(
            predicate(
                "a type made to be changed",
                type ->
                    Modules.isIn(type, "java.util.concurrent.atomic")
                            && !type.getSimpleName().endsWith("FieldUpdater")
                        || type.isAssignableTo(java.util.concurrent.ConcurrentMap.class)
                        || type.isEquivalentTo(java.util.HashMap.class)
                        || type.isEquivalentTo(java.util.ArrayList.class)))
        .check(SERVER);
  }

  @Test
  void noProcessStartsAndNothingIsDeserialized() {
    noClasses()
        .that(predicate("run in a server", type -> !isTestkit(type)))
        // The one exception starts the worker and the planner of SQL jobs.
        .and()
        .doNotHaveFullyQualifiedName("io.escrowmq.server.jobs.ChildProcess")
        .should()
        .dependOnClassesThat()
        .belongToAnyOf(ProcessBuilder.class, ObjectInputStream.class)
        .orShould()
        .callMethodWhere(
            new DescribedPredicate<JavaCall<?>>("it starts a process") {
              @Override
              public boolean test(JavaCall<?> call) {
                return call.getTarget().getOwner().isEquivalentTo(Runtime.class)
                    && call.getTarget().getName().equals("exec");
              }
            })
        .check(SERVER);
  }

  @Test
  void everyPackageIsNullMarked() {
    Set<String> unmarked =
        SERVER.stream()
            .map(JavaClass::getPackage)
            .filter(javaPackage -> !javaPackage.isAnnotatedWith(NullMarked.class))
            .map(JavaPackage::getName)
            .collect(Collectors.toSet());

    assertThat(unmarked).as("packages without @NullMarked in a package-info.java").isEmpty();
  }

  @Test
  void classesStaySmall() {
    classes()
        .that(predicate("are not records", type -> !type.isRecord()))
        .and()
        .haveSimpleNameNotEndingWith(COMPOSITION_ROOT_SUFFIX)
        .should(
            condition(
                "have at most "
                    + MAX_INSTANCE_FIELDS
                    + " instance fields besides their dependencies",
                (type, problem) -> {
                  long fields =
                      type.getFields().stream()
                          .filter(it -> isInstanceState(it) && !isDependency(it))
                          .count();
                  if (fields
                      > RAISED_FIELD_LIMITS.getOrDefault(
                          type.getSimpleName(), MAX_INSTANCE_FIELDS)) {
                    problem.accept(type.getName() + " has " + fields + " instance fields");
                  }
                }))
        .check(SERVER);
  }

  @Test
  void spiInterfacesStaySmall() {
    classes()
        .that()
        .areInterfaces()
        .and()
        .arePublic()
        .and(
            predicate(
                "belong to an SPI",
                type ->
                    Modules.of(type)
                        .filter(Set.of("spi.storage", "spi.protocol")::contains)
                        .isPresent()))
        .should(
            condition(
                "have at most " + MAX_SPI_METHODS + " methods",
                (type, problem) -> {
                  long methods =
                      type.getMethods().stream()
                          .filter(method -> !method.getModifiers().contains(STATIC))
                          .filter(method -> !method.getModifiers().contains(SYNTHETIC))
                          .filter(method -> !isSpiAccessor(method))
                          .count();
                  if (methods > MAX_SPI_METHODS) {
                    problem.accept(type.getName() + " has " + methods + " methods");
                  }
                }))
        .check(SERVER);
  }

  private static void wrongArrows(JavaClass type, Consumer<String> problem) {
    String from = Modules.of(type).orElse("");
    Set<String> allowed = Modules.ARROWS.getOrDefault(from, Set.of());
    for (Dependency dependency : type.getDirectDependenciesFromSelf()) {
      Optional<String> to = Modules.of(dependency.getTargetClass());
      if (to.isPresent() && !to.get().equals(from) && !allowed.contains(to.get())) {
        problem.accept(from + " may not use " + to.get() + ": " + dependency.getDescription());
      }
    }
  }

  private static void strayLibraries(JavaClass type, Consumer<String> problem) {
    String from = Modules.of(type).orElse("");
    for (Dependency dependency : type.getDirectDependenciesFromSelf()) {
      Modules.LIBRARY_HOMES.forEach((library, homes) -> {
        if (Modules.isIn(dependency.getTargetClass(), library) && !homes.contains(from)) {
          problem.accept(
              library + " belongs to " + homes + " only: " + dependency.getDescription());
        }
      });
    }
  }

  /** A generator made with a seed is as repeatable as its seed: only unseeded ones are refused. */
  private static boolean isAmbient(CodeUnitCallTarget target) {
    Set<String> refused = AMBIENT_CALLS.getOrDefault(target.getOwner().getName(), Set.of());
    boolean seeded = target.getName().equals("<init>") && !target.getRawParameterTypes().isEmpty();
    return refused.contains(target.getName()) && !seeded;
  }

  private static boolean isTestkit(JavaClass type) {
    return Modules.of(type).filter(module -> module.endsWith(".testkit")).isPresent();
  }

  /** Whether the method only returns another interface of the same SPI. */
  private static boolean isSpiAccessor(JavaMethod method) {
    JavaClass result = method.getRawReturnType();
    return method.getRawParameterTypes().isEmpty()
        && result.isInterface()
        && Modules.of(result).isPresent()
        && Modules.of(result).equals(Modules.of(method.getOwner()));
  }

  private static boolean isInstanceState(JavaField field) {
    return !field.getModifiers().contains(STATIC) && !field.getModifiers().contains(SYNTHETIC);
  }

  /**
   * Whether the field keeps a constructor argument of one of the server's own types. Checkstyle
   * limits the number of these arguments.
   */
  private static boolean isDependency(JavaField field) {
    return field.getModifiers().contains(FINAL)
        && Modules.of(field.getRawType()).isPresent()
        && field.getOwner().getConstructors().stream()
            .anyMatch(it -> it.getRawParameterTypes().contains(field.getRawType()));
  }

  private static JavaClass outermost(JavaClass type) {
    JavaClass outer = type;
    while (outer.getEnclosingClass().isPresent()) {
      outer = outer.getEnclosingClass().get();
    }
    return outer;
  }

  private static DescribedPredicate<JavaClass> predicate(
      String description, java.util.function.Predicate<JavaClass> test) {
    return DescribedPredicate.describe(description, test);
  }

  private static DescribedPredicate<JavaField> field(
      String description, java.util.function.Predicate<JavaField> test) {
    return DescribedPredicate.describe(description, test);
  }

  private static ArchCondition<JavaClass> condition(String description, Check check) {
    return new ArchCondition<>(description) {
      @Override
      public void check(JavaClass type, ConditionEvents events) {
        check.check(type, problem -> events.add(SimpleConditionEvent.violated(type, problem)));
      }
    };
  }

  /** Looks at one class and reports what is wrong with it. */
  @FunctionalInterface
  private interface Check {
    void check(JavaClass type, Consumer<String> problem);
  }
}
