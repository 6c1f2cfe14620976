package io.escrowmq.storage.raft.placement;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The text form of a {@link ShardMap}, which files, log entries and heartbeats share. See {@code
 * docs/internals/formats/raft.md}.
 *
 * <pre>
 * map 1 2 5f0c9e21d7a3b648
 * zone a:9870 east
 * leaving c:9870
 * shard 0 ACTIVE 0 a:9870,b:9870,c:9870 COPYING c:9870&gt;d:9870
 * shard 1 NEW 0 b:9870,a:9870,d:9870
 * </pre>
 */
public final class ShardMapCodec {

  /** The most shards that a map can have. */
  public static final int MAX_SHARDS = 1024;

  /** The names that a zone can have, which include all values of Kubernetes labels. */
  public static final Pattern ZONE = Pattern.compile("[A-Za-z0-9._-]{1,63}");

  private static final int VERSION = 1;
  private static final Pattern HEADER =
      Pattern.compile("map " + VERSION + " ([0-9]+) ([0-9a-f]{16})");
  private static final Pattern MEMBER = Pattern.compile("[^\\s,>]+:([1-9][0-9]{0,4})");
  private static final Pattern REPLICAS = Pattern.compile("[1-6]?[13579]");
  private static final int MAX_PORT = 65534;

  private ShardMapCodec() {}

  /** Returns the map's lines, without a final line feed. Equal maps have equal texts. */
  public static String encode(ShardMap map) {
    List<String> lines = new ArrayList<>();
    lines.add("map " + VERSION + " " + map.shards().size() + " " + formatId(map.clusterId()));
    if (map.keptReplicas() > 0) {
      lines.add("replicas " + map.keptReplicas());
    }
    new TreeMap<>(map.zones()).forEach((member, zone) -> lines.add("zone " + member + " " + zone));
    new TreeSet<>(map.leaving()).forEach(member -> lines.add("leaving " + member));
    for (int shard = 0; shard < map.shards().size(); shard++) {
      lines.add("shard " + shard + " " + encode(map.shard(shard)));
    }
    return String.join("\n", lines);
  }

  /** Formats a cluster id as 16 hexadecimal digits. */
  public static String formatId(long clusterId) {
    return HexFormat.of().toHexDigits(clusterId);
  }

  private static String encode(ShardPlacement shard) {
    String text =
        shard.state() + " " + shard.generation() + " " + String.join(",", shard.replicas());
    String moves =
        shard.moves().stream()
            .map(move -> move.from() + ">" + move.to())
            .collect(Collectors.joining(","));
    return moves.isEmpty() ? text : text + " " + shard.stage() + " " + moves;
  }

  /** Decodes a map. Throws if the text is malformed, or describes an impossible placement. */
  public static ShardMap decode(String text) throws IOException {
    try {
      return read(List.of(text.split("\n", -1)));
    } catch (IllegalArgumentException e) {
      throw new IOException("invalid shard map: " + e.getMessage(), e);
    }
  }

  private static ShardMap read(List<String> lines) {
    Matcher header = HEADER.matcher(lines.getFirst());
    require(header.matches(), "unknown header", lines.getFirst());
    int count = Integer.parseInt(header.group(1));
    require(count > 0 && count <= MAX_SHARDS, "wrong number of shards", lines.getFirst());
    Map<String, String> zones = new HashMap<>();
    Set<String> leaving = new HashSet<>();
    List<ShardPlacement> shards = new ArrayList<>();
    int replicas = 0;
    for (String line : lines.subList(1, lines.size())) {
      String[] words = line.split(" ", -1);
      switch (words[0] + "/" + words.length) {
        case "replicas/2" -> {
          require(replicas == 0 && REPLICAS.matcher(words[1]).matches(), "invalid replicas", line);
          replicas = Integer.parseInt(words[1]);
        }
        case "zone/3" -> {
          require(ZONE.matcher(words[2]).matches(), "invalid zone", line);
          require(zones.put(member(words[1]), words[2]) == null, "repeated member", line);
        }
        case "leaving/2" -> require(leaving.add(member(words[1])), "repeated member", line);
        case "shard/5", "shard/7" -> {
          require(Integer.parseInt(words[1]) == shards.size(), "shard out of order", line);
          shards.add(placement(words, line));
        }
        default -> throw new IllegalArgumentException("unknown line: " + line);
      }
    }
    require(shards.size() == count, "wrong number of shards", lines.getFirst());
    return new ShardMap(
        HexFormat.fromHexDigitsToLong(header.group(2)), zones, leaving, shards, replicas);
  }

  private static ShardPlacement placement(String[] words, String line) {
    int generation = Integer.parseInt(words[3]);
    require(generation >= 0, "negative generation", line);
    List<String> replicas = split(words[4]).stream().map(ShardMapCodec::member).toList();
    Set<String> voters = new HashSet<>(replicas);
    require(voters.size() == replicas.size(), "repeated replica", line);
    boolean moving = words.length > 5;
    List<ReplicaMove> moves =
        moving ? split(words[6]).stream().map(ShardMapCodec::move).toList() : List.of();
    for (ReplicaMove move : moves) {
      require(move.to().isEmpty() || voters.add(move.to()), "the target has a replica", line);
      require(move.from().isEmpty() || voters.remove(move.from()), "no such replica", line);
      require(!voters.isEmpty(), "no replica remains", line);
    }
    return new ShardPlacement(
        replicas,
        moves,
        moving ? ShardPlacement.Stage.valueOf(words[5]) : ShardPlacement.Stage.WAITING,
        generation,
        ShardPlacement.State.valueOf(words[2]));
  }

  private static ReplicaMove move(String text) {
    int arrow = text.indexOf('>');
    require(arrow >= 0 && text.length() > 1, "invalid move", text);
    String from = text.substring(0, arrow);
    String to = text.substring(arrow + 1);
    return new ReplicaMove(from.isEmpty() ? "" : member(from), to.isEmpty() ? "" : member(to));
  }

  private static List<String> split(String list) {
    return List.of(list.split(",", -1));
  }

  private static String member(String text) {
    Matcher address = MEMBER.matcher(text);
    require(
        address.matches() && Integer.parseInt(address.group(1)) <= MAX_PORT,
        "invalid member",
        text);
    return text;
  }

  private static void require(boolean condition, String problem, String text) {
    if (!condition) {
      throw new IllegalArgumentException(problem + ": " + text);
    }
  }
}
