package io.escrowmq.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** No test falls between the parts of {@code ./mq test --parts}. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class TestPartsTest {
  private final List<Part> parts = new ArrayList<>();
  private final List<Path> sources = new ArrayList<>();

  private record Part(
      String name, int minutes, String tier, List<String> selection, String options) {}

  @BeforeAll
  void readPartsAndSources() throws IOException {
    for (String row : find("(?m)^([^#\n].*)", read("tests/parts/parts.txt"))) {
      Stream.of("$1", "$2")
          .map(choice -> row.replaceAll("\\{(\\w+)\\|(\\w+)}", choice))
          .distinct()
          .forEach(it -> parts.add(parse(it)));
    }
    List<String> folders = new ArrayList<>(Repository.modules());
    Stream.of("", "-5x", "-starter").forEach(it -> folders.add("tests/client-tests/shared" + it));
    for (String folder : folders.stream().distinct().toList()) {
      Path tests = Repository.ROOT.resolve(folder).resolve("src/test/java");
      if (Files.exists(tests)) {
        try (Stream<Path> files = Files.walk(tests)) {
          files.filter(Files::isRegularFile).forEach(sources::add);
        }
      }
    }
  }

  private static Part parse(String row) {
    String[] cells = (row + " ").split(" +", 5);
    return new Part(
        cells[0],
        Integer.parseInt(cells[1]),
        cells[2],
        List.of(cells[3].split(",")),
        cells[4].trim());
  }

  @Test
  void theGateIncludesCiAndIsEstimatedAtFourHoursOrLess() throws IOException {
    List<String> names = find("(?m)^([^# \n]+)", read("tests/parts/gate.txt"));
    List<Part> gate = parts.stream().filter(it -> names.contains(it.name())).toList();

    assertThat(gate).extracting(Part::name).containsExactlyInAnyOrderElementsOf(names);
    assertThat(gate).extracting(Part::tier).contains("ci");
    assertThat(gate.stream().mapToInt(Part::minutes).sum()).isLessThanOrEqualTo(4 * 60);
  }

  @Test
  void everyTagThatTheCampaignsExcludeHasATierWithARest() throws IOException {
    assertThat(find("<test.excluded-groups>(.*?)<", campaignProfile()))
        .containsExactly("mariadb | mysql | ignite | power-cuts");
    assertThat(parts)
        .filteredOn(part -> part.selection().contains("rest"))
        .extracting(Part::tier)
        .containsExactlyInAnyOrder(
            "unit", "integration", "mariadb", "mysql", "ignite", "power-cuts");
    assertThat(parts).extracting(Part::name).doesNotHaveDuplicates();
  }

  @Test
  void modulesOfProfilesHaveOnlyTestsThatTheUnitTierRuns() throws IOException {
    for (String module : find("(?m)^ {8}<module>(.*?)<", read("pom.xml"))) {
      boolean built = campaignProfile().contains(">" + module + "<");
      assertThat(sources)
          .filteredOn(file -> file.startsWith(Repository.ROOT.resolve(module)))
          .allMatch(file -> built && !file.toString().endsWith("IT.java"));
    }
  }

  @Test
  void everyDrillRunsOnceOnEachDatabase() throws IOException {
    String help = read("tools/packaging/src/main/dist/lib/help.txt");
    List<String> drills =
        find("(?m)^ {6}([a-z0-9-]+) ", find("(?s)== test --production(.*?)\n== ", help).getFirst());
    for (String options : List.of("--on postgresql", "--on mysql")) {
      assertThat(parts)
          .filteredOn(part -> part.options().equals(options))
          .flatExtracting(Part::selection)
          .containsExactlyInAnyOrderElementsOf(drills);
    }
  }

  @Test
  void aModuleThatIsDividedByExecutionsRunsEachOnce() throws IOException {
    String table = read("tests/parts/parts.txt");
    assertThat(find("(?m)^[^#\n]* :(\\S+)@", table)).containsOnly("client-tests-5x");
    String pom =
        read("tests/client-tests/client-5x/pom.xml")
            .replaceAll("(?s)<profile>((?!<id>campaign<).)*?</profile>", "");
    String failsafe = String.join("", find("(?s)maven-failsafe-plugin(.*?)</plugin>", pom));

    assertThat(String.join("+", find(":client-tests-5x@(\\S+)", table)).split("\\+"))
        .containsExactlyInAnyOrderElementsOf(find("<id>(.*?)<", failsafe));
  }

  @Test
  void namedModulesAndTestsExist() throws IOException {
    List<String> artifacts = new ArrayList<>();
    for (String module : Repository.modules()) {
      artifacts.addAll(find("(?m)^ {2}<artifactId>(.*?)<", read(module + "/pom.xml")));
    }
    for (Part part : parts) {
      for (String name : part.selection()) {
        if (name.startsWith(":")) {
          assertThat(artifacts).contains(name.substring(1).replaceFirst("@.*", ""));
        } else if (Character.isUpperCase(name.charAt(0))) {
          checkClass(part, List.of(name.split("[#+]")));
        }
      }
    }
  }

  private void checkClass(Part part, List<String> classAndMethods) throws IOException {
    String name = classAndMethods.getFirst();
    List<Path> files = sources.stream().filter(it -> it.endsWith(name + ".java")).toList();
    assertThat(files).as(name).hasSize(1);
    for (String method : classAndMethods.subList(1, classAndMethods.size())) {
      assertThat(Files.readString(files.getFirst()))
          .containsPattern("void " + method.replace("*", "\\w*") + "\\(")
          .as("a selection of methods can omit nested classes")
          .doesNotContain("@Nested", name + " extends");
      assertThat(parts)
          .as("a row for the other methods of %s", name)
          .anyMatch(it -> it.tier().equals(part.tier()) && it.selection().contains(name));
    }
  }

  @Test
  void aTestThatLacksAProgramPrintsTheLineThatFailsItsPart() throws IOException {
    Pattern skip = Pattern.compile("(assumeTrue|abort)\\([^;]*needs ");
    for (Path file : sources) {
      String source = Files.readString(file);
      if (source.contains("Assumptions") && skip.matcher(source).find()) {
        assertThat(source).as("%s", file).contains("\"left out: ");
      }
    }
  }

  private static String campaignProfile() throws IOException {
    return find("(?s)<id>campaign</id>(.*?)</profile>", read("pom.xml")).getFirst();
  }

  private static String read(String file) throws IOException {
    return Files.readString(Repository.ROOT.resolve(file));
  }

  private static List<String> find(String regex, String text) {
    return Pattern.compile(regex).matcher(text).results().map(it -> it.group(1)).toList();
  }
}
