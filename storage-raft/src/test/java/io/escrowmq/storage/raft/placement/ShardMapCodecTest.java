package io.escrowmq.storage.raft.placement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.testkit.Seeds;
import io.escrowmq.storage.raft.placement.ShardPlacement.Stage;
import io.escrowmq.storage.raft.placement.ShardPlacement.State;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The text of a shard map is stable, and only possible maps are read. */
final class ShardMapCodecTest {

  private static final List<String> MEMBERS =
      List.of("a:1", "b.example:9870", "10.0.0.3:9870", "[::1]:4", "e-0.mq:5", "f:65534");

  @Test
  void theTextIsStable() throws IOException {
    String text =
        """
        map 1 2 00000000000000ff
        zone a:1 east
        zone b:1 west
        leaving c:1
        shard 0 ACTIVE 101 a:1,b:1,c:1 COPYING c:1>d:1,>e:1,a:1>
        shard 1 NEW 0 b:1\
        """;
    List<ReplicaMove> moves =
        List.of(
            new ReplicaMove("c:1", "d:1"), new ReplicaMove("", "e:1"), new ReplicaMove("a:1", ""));
    ShardMap map =
        new ShardMap(
            255,
            Map.of("b:1", "west", "a:1", "east"),
            Set.of("c:1"),
            List.of(
                new ShardPlacement(
                    List.of("a:1", "b:1", "c:1"), moves, Stage.COPYING, 101, State.ACTIVE),
                ShardPlacement.created(List.of("b:1"))));
    assertThat(ShardMapCodec.encode(map)).isEqualTo(text);
    assertThat(ShardMapCodec.decode(text)).isEqualTo(map);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "map 1 1\nshard 0 NEW 0 a:1",
        "map 1 1 ff\nshard 0 NEW 0 a:1",
        "map 2 1 00000000000000ff\nshard 0 NEW 0 a:1",
        "map 1 0 00000000000000ff",
        "map 1 1 00000000000000ff\nreplicas 4\nshard 0 NEW 0 a:1",
        "map 1 1 00000000000000ff\nreplicas 5\nreplicas 5\nshard 0 NEW 0 a:1",
        "map 1 2 00000000000000ff\nshard 0 NEW 0 a:1",
        "map 1 1 00000000000000ff\nshard 1 NEW 0 a:1",
        "map 1 1 00000000000000ff\nshard 0 OLD 0 a:1",
        "map 1 1 00000000000000ff\nshard 0 NEW -1 a:1",
        "map 1 1 00000000000000ff\nshard 0 NEW 0 ",
        "map 1 1 00000000000000ff\nshard 0 NEW 0 a:1,a:1",
        "map 1 1 00000000000000ff\nshard 0 NEW 0 a:0",
        "map 1 1 00000000000000ff\nshard 0 NEW 0 a:70000",
        "map 1 1 00000000000000ff\nshard 0 NEW 0 a:1 COPYING b:1>c:1",
        "map 1 1 00000000000000ff\nshard 0 NEW 0 a:1,b:1 COPYING a:1>b:1",
        "map 1 1 00000000000000ff\nshard 0 NEW 0 a:1 COPYING a:1>",
        "map 1 1 00000000000000ff\nshard 0 NEW 0 a:1 COPYING >",
        "map 1 1 00000000000000ff\nzone a:1 east/1\nshard 0 NEW 0 a:1",
        "map 1 1 00000000000000ff\nrack a:1 east\nshard 0 NEW 0 a:1"
      })
  void anImpossibleMapIsRefused(String text) {
    assertThatThrownBy(() -> ShardMapCodec.decode(text))
        .isInstanceOf(IOException.class)
        .hasMessageStartingWith("invalid shard map: ");
  }

  @Test
  void randomMapsAreReadAsTheyWereWrittenAndDamagedOnesAreRefusedOrUsable() throws IOException {
    Random random = new Random(Seeds.seed("ShardMapCodecTest"));
    for (int round = 0; round < 500; round++) {
      ShardMap map = randomMap(random);
      String text = ShardMapCodec.encode(map);
      assertThat(ShardMapCodec.decode(text)).isEqualTo(map);

      StringBuilder damaged = new StringBuilder(text);
      int at = random.nextInt(text.length());
      int from = random.nextInt(text.length());
      damaged.replace(at, at + random.nextInt(3), text.substring(from, from + random.nextInt(2)));
      ShardMapFuzzTest.check(damaged.toString());
    }
  }

  private static ShardMap randomMap(Random random) {
    Map<String, String> zones = new HashMap<>();
    MEMBERS.stream()
        .filter(_ -> random.nextBoolean())
        .forEach(member -> zones.put(member, "eu-central_1." + random.nextInt(3)));
    return new ShardMap(
        random.nextLong(),
        zones,
        Set.copyOf(MEMBERS.subList(0, random.nextInt(3))),
        Stream.generate(() -> randomPlacement(random)).limit(random.nextInt(1, 13)).toList());
  }

  private static ShardPlacement randomPlacement(Random random) {
    List<String> members = new ArrayList<>(MEMBERS);
    Collections.shuffle(members, random);
    List<ReplicaMove> moves = new ArrayList<>();
    for (int i = random.nextInt(3); i > 0; i--) {
      int kind = random.nextInt(3);
      moves.add(
          new ReplicaMove(kind == 0 ? "" : members.get(i), kind == 1 ? "" : members.get(3 + i)));
    }
    return new ShardPlacement(
        members.subList(0, 3),
        moves,
        moves.isEmpty() ? Stage.WAITING : List.of(Stage.values()).get(random.nextInt(3)),
        random.nextInt(Integer.MAX_VALUE),
        random.nextBoolean() ? State.NEW : State.ACTIVE);
  }
}
