package io.escrowmq.storage.raft;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.ServerRegister.ServerState;
import java.io.IOException;
import java.util.List;

/**
 * What a member tells the others again and again. The server's name is empty while it announces
 * nothing, and {@code led} is empty from members of a version that does not tell.
 */
record MemberState(
    String member,
    ServerState server,
    List<Standing> shards,
    List<Led> led,
    MemberList.Agreed members) {

  private static final int MOST_SHARDS = 1024;
  private static final int MOST_MEMBERS = 64;

  MemberState {
    shards = List.copyOf(shards);
    led = List.copyOf(led);
  }

  /**
   * A member's part in a shard. The epoch is 0 unless its server has taken the shard, and the
   * address empty unless clients reach the shard there.
   */
  record Standing(int shard, long epoch, String address, long end, Keeps keeps, Fitness fitness) {

    /** Of a member with a store. */
    Standing(int shard, long epoch, String address, long end) {
      this(shard, epoch, address, end, Keeps.STORE, Fitness.GOOD);
    }

    private Standing with(Keeps kept) {
      return new Standing(shard, epoch, address, end, kept, fitness);
    }

    private Standing with(Fitness said) {
      return new Standing(shard, epoch, address, end, keeps, said);
    }
  }

  /** What a member has of a shard. */
  enum Keeps {
    /** Everything. */
    STORE(0),
    /** It is a witness, and has the part of the log that some other member lacks. */
    LOG(1),
    /** It is a witness, and some other member lacks log that it has not. */
    LOG_WITH_GAP(2);

    private final byte code;

    Keeps(int code) {
      this.code = (byte) code;
    }

    static Keeps decode(int code) {
      for (Keeps keeps : values()) {
        if (keeps.code == code) {
          return keeps;
        }
      }
      throw new IllegalArgumentException("a member keeps something unknown: " + code);
    }
  }

  /** True if it has no store. */
  boolean isWitness() {
    return shards.stream().anyMatch(shard -> shard.keeps() != Keeps.STORE);
  }

  /** A shard of which this member is the leader, in that epoch. */
  record Led(int shard, long epoch, List<Follower> followers) {
    Led {
      followers = List.copyOf(followers);
    }
  }

  /**
   * What a leader knows of another member. {@code behindBytes} is -1 if that has said nothing to
   * this leader; {@code behindMs} is how long it has lacked something, or been silent.
   */
  record Follower(
      String member, boolean votes, boolean connected, long behindBytes, long behindMs) {}

  /** The same of a server that is to be given no shards. */
  MemberState withoutShards() {
    ServerState drained = new ServerState(server.name(), server.address(), server.http(), false);
    return new MemberState(member, drained, shards, led, members);
  }

  byte[] encode() {
    ByteWriter out = new ByteWriter(256);
    out.modifiedUtf8(member).modifiedUtf8(server.name()).modifiedUtf8(server.address());
    out.modifiedUtf8(server.http()).bool(server.takesShards()).int16(shards.size());
    for (Standing shard : shards) {
      out.int32(shard.shard()).int64(shard.epoch()).modifiedUtf8(shard.address());
      out.int64(shard.end());
    }
    out.int16(led.size());
    for (Led shard : led) {
      out.int32(shard.shard()).int64(shard.epoch()).int8(shard.followers().size());
      for (Follower follower : shard.followers()) {
        out.modifiedUtf8(follower.member()).bool(follower.votes()).bool(follower.connected());
        out.int64(follower.behindBytes()).int64(follower.behindMs());
      }
    }
    out.modifiedUtf8(members.text());
    shards.forEach(shard -> out.int8(shard.keeps().code));
    shards.forEach(shard -> shard.fitness().write(out));
    return out.toArray();
  }

  static MemberState decode(byte[] bytes) throws IOException {
    return MemberCall.decode(bytes, MemberState::read);
  }

  static MemberState read(ByteReader in) throws IOException {
    String member = in.modifiedUtf8();
    ServerState server =
        new ServerState(in.modifiedUtf8(), in.modifiedUtf8(), in.modifiedUtf8(), in.bool());
    int count = count(in.uint16(), MOST_SHARDS, "shards");
    List<Standing> shards =
        in.list(count, _ -> new Standing(in.int32(), in.int64(), in.modifiedUtf8(), in.int64()));
    // The first version ends here, the second one before the members, the third one after them, the
    // fourth one after what they keep.
    List<Led> led =
        in.hasMore()
            ? in.list(count(in.uint16(), MOST_SHARDS, "shards"), MemberState::readLed)
            : List.of();
    MemberList.Agreed members =
        in.hasMore() ? MemberList.Agreed.parse(in.modifiedUtf8()) : MemberList.Agreed.UNKNOWN;
    if (in.hasMore()) {
      shards.replaceAll(shard -> shard.with(Keeps.decode(in.uint8())));
    }
    if (in.hasMore()) {
      shards.replaceAll(shard -> shard.with(Fitness.read(in)));
    }
    return new MemberState(member, server, shards, led, members);
  }

  private static Led readLed(ByteReader in) {
    return new Led(
        in.int32(),
        in.int64(),
        in.list(
            count(in.uint8(), MOST_MEMBERS, "followers"),
            _ -> new Follower(in.modifiedUtf8(), in.bool(), in.bool(), in.int64(), in.int64())));
  }

  private static int count(int said, int most, String what) {
    if (said > most) {
      throw new IllegalArgumentException("a member has " + said + " " + what);
    }
    return said;
  }
}
