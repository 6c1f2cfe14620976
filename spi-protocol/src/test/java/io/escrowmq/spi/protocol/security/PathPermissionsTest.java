package io.escrowmq.spi.protocol.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.security.PolicyEntry.Decision;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** ACL entries in MQTT's spelling do what they say, or are refused. */
final class PathPermissionsTest {

  private static final InetAddress FROM = InetAddress.getLoopbackAddress();

  /** Parses {@code +RESOURCE}, which allows Sub, or {@code -RESOURCE}, which denies Sub. */
  private static PolicyEntry entry(String text) {
    return new PolicyEntry(
        ResourcePattern.parse(text.substring(1)).orElseThrow(),
        Set.of(Action.SUB),
        List.of(),
        text.startsWith("+") ? Decision.ALLOW : Decision.DENY);
  }

  private static Principal user(String... entries) {
    return new Principal(
        new User("ann", new Secret("secret"), User.Type.NORMAL, User.Status.ENABLED),
        new Acl("ann", Stream.of(entries).map(PathPermissionsTest::entry).toList(), List.of()));
  }

  private static boolean reads(Principal user, String clientId, String path) {
    return user.onPaths(FROM, clientId).refusal(path, Action.SUB).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          +Topic:* -Topic:plant/vault/#      | plant/hall        | plant/vault/code
          +Topic:* -Topic:plant/+/code       | plant/vault/door  | plant/vault/code/1
          +Topic:* -Topic:spBv1.0/vault      | spBv1.0/line      | spBv1.0/vault/code
          +Topic:* -Topic:spBv1%2E*            | spBv2.0           | spBv1.0/line
          +Topic:* -Topic:50%/vault          | 50%/hall          | 50%/vault
          +Topic:* -Topic:+/secret           | plant/open        | plant/secret
          +Topic:* -Topic:/vault             | /hall             | /vault/code
          +Topic:* -Topic:# +Topic:news      | news              | plant
          +Topic:plant/#                     | plant             | plants
          +Topic:plant/+/temp                | plant/7/temp/max  | plant/7/code
          +Topic:plant/7 -Topic:plant/+/code | plant/7/temp      | plant/7/code
          +Path:+/+/+ -Topic:plant/vault     | plant/7/temp      | plant/vault/code
          -Topic:plant +Topic:plant/+/temp   | plant/7/temp      | plant/7/code
          +Path:plant/7/temp                 | plant/7/temp      | plant/7/temp/max
          +Path:a/b +Path:c -Path:a/#        | c                 | a/b
          +Path:spBv1%2E0/+                  | spBv1.0/line      | spBv1.0/line/1
          +Path:#                            | plant/7           | $SYS/clients
          +Path:#                            | payments          | EMQ_SAGA
          +Topic:dev/%u                      | dev/ann/temp      | dev/bob/temp
          +Topic:dev/%u/*                    | dev/ann/temp      | dev/ann
          +Path:%u/in-%c/#                   | ann/in-meter/temp | ann/in-panel/temp
          """)
  void anEntryDoesWhatItSays(String entries, String allowed, String denied) {
    Principal user = user(entries.split(" +"));

    assertThat(reads(user, "meter", allowed)).isTrue();
    assertThat(reads(user, "meter", denied)).isFalse();
    assertThat(Stream.of(entries.split(" +")).map(it -> EntryValidator.problemOf("ann", entry(it))))
        .allMatch(Optional::isEmpty);
  }

  @Test
  void aPercentSignInATopicsNameIsNoPlaceholder() {
    Need need = new Need(Resource.topic("shop%users"), Action.SUB);

    assertThat(user("+Topic:shop%users").refusal(need, FROM)).isEmpty();
  }

  @Test
  void theEntriesOfAllDevicesYieldToAnOwnDenialAndDenyInOtherProtocols() {
    Principal shared = user("+Path:+/status", "+Topic:dev/%u", "-Path:secret/#");
    Principal reader = user("+Topic:*").withDeviceEntriesOf(shared);

    assertThat(reads(user().withDeviceEntriesOf(shared), "", "dev/ann")).isTrue();
    assertThat(reads(user("-Topic:*").withDeviceEntriesOf(shared), "", "dev/ann")).isFalse();
    assertThat(reads(reader, "", "secret/key")).isFalse();
    assertThat(reader.isDeniedTopics()).isTrue();
  }

  @Test
  void aClientIdCannotWidenAnEntry() {
    Principal user = user("+Path:dev/%c/#");

    assertThat(Stream.of("+", "#", "", "bob/x", "$1"))
        .noneMatch(clientId -> reads(user, clientId, "dev/bob/x"));
  }

  @Test
  void onlyAWholeTopicIsOpenedToOtherProtocols() {
    Need plant = new Need(Resource.topic("plant"), Action.SUB);

    assertThat(user("+Topic:plant/#").refusal(plant, FROM)).isEmpty();
    assertThat(user("+Topic:*", "-Topic:plant/#").refusal(plant, FROM)).isPresent();
    assertThat(user("+Path:plant", "+Path:#", "+Topic:+").refusal(plant, FROM)).isPresent();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ann | Topic:plant/vault#     | wrong place
          ann | Path:plant/#/code      | wrong place
          ann | Topic:plant/vault/     | ends with a slash
          ann | Topic:dev/${username}  | unknown placeholder
          ann | Topic:$share/g/plant/# | shared subscription
          ann | Topic:plant/+/co*      | combines a prefix
          ann | Path:dev-%u/#          | inside a name
          ann | Group:app-%u           | inside a name
          ann | Group:#                | only device paths
          *   | Topic:orders           | all users
          """)
  void anEntryThatWouldMisleadIsRefused(String user, String resource, String cause) {
    assertThat(EntryValidator.problemOf(user, entry("-" + resource)).orElseThrow().cause())
        .contains(resource, cause);
  }

  private static String randomFilter(Random random) {
    List<String> levels = new ArrayList<>();
    for (int i = random.nextInt(3); i >= 0; i--) {
      levels.add(List.of("a", "b", "+").get(random.nextInt(3)));
    }
    return String.join("/", levels) + (random.nextInt(3) == 0 ? "/#" : "");
  }

  /** Every path of up to five levels a, b and c. No entry names c. */
  private static List<String> allPaths() {
    List<String> paths = new ArrayList<>(List.of("a", "b", "c"));
    for (int i = 0; DevicePaths.levels(paths.get(i)).size() < 5; i++) {
      for (String level : List.of("/a", "/b", "/c")) {
        paths.add(paths.get(i) + level);
      }
    }
    return paths;
  }

  @Test
  void pathEntriesFollowMosquittoAndASharedFilterOpensNoOtherPath() {
    long seed = Long.getLong("escrowmq.seed", 1);
    Random random = new Random(seed);
    List<String> paths = allPaths();
    for (int round = 0; round < 150; round++) {
      List<String> allowed = Stream.generate(() -> randomFilter(random)).limit(3).toList();
      String denied = randomFilter(random);
      String filter = randomFilter(random);
      Principal user =
          user(
              Stream.concat(allowed.stream().map(it -> "+Path:" + it), Stream.of("-Path:" + denied))
                  .toArray(String[]::new));
      String description = "seed %s: %s but %s, %s".formatted(seed, allowed, denied, filter);

      assertThat(paths)
          .as(description)
          .allMatch(path ->
              reads(user, "", path)
                  == (allowed.stream().anyMatch(it -> DevicePaths.matches(it, path))
                      && !DevicePaths.matches(denied, path)));
      assertThat(user.onPaths(FROM, "").refusalToReadAll(filter).isEmpty())
          .as(description)
          .isEqualTo(
              paths.stream()
                  .filter(path -> DevicePaths.matches(filter, path))
                  .allMatch(path -> reads(user, "", path)));
    }
  }
}
