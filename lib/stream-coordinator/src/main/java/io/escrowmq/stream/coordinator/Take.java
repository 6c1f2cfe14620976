package io.escrowmq.stream.coordinator;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.List;

/**
 * What a member wants about its tasks on one broker.
 *
 * @param id of the {@link Layout}
 * @param version of the member's {@link Plan}; who has another one than the broker gets no task
 * @param leaseMs after so long without a word the member has left
 * @param held what it has in memory; nothing of that is uncommitted
 */
public record Take(
    String application,
    String id,
    long version,
    String member,
    Wish wish,
    int leaseMs,
    List<Held> held) {
  /** What is wanted. */
  public enum Wish {
    /** Gives up tasks beyond the member's share, and takes free ones up to it. */
    SHARE,
    /** Only renews the lease. */
    STAY,
    /** Gives up all. */
    LEAVE
  }

  /** A task as its owner knows it. */
  public record Held(TaskName name, long epoch, long commit) {
    public static Held of(TaskRow row) {
      return new Held(row.name(), row.epoch(), row.commit());
    }

    void write(ByteWriter out) {
      name.write(out);
      out.number(epoch).number(commit);
    }

    static Held read(ByteReader in) {
      return new Held(TaskName.read(in), in.number(), in.number());
    }
  }

  /**
   * The member's tasks; none unless it has asked for its share.
   *
   * @param revision as long as the broker tells this one, asking again changes nothing
   * @param replaced true if an instance with another topology has started since
   */
  public record Answer(long revision, boolean replaced, List<TaskRow> tasks) {
    public byte[] bytes() {
      return new ByteWriter(4096)
          .number(revision)
          .flag(replaced)
          .list(tasks, TaskRow::write)
          .toArray();
    }

    public static Answer read(ByteReader in) {
      return new Answer(in.number(), in.flag(), in.list(TaskRow::read));
    }
  }

  public byte[] bytes() {
    return new ByteWriter(512)
        .text(application)
        .text(id)
        .number(version)
        .text(member)
        .text(wish.name())
        .number(leaseMs)
        .list(held, Held::write)
        .toArray();
  }

  public static Take read(ByteReader in) {
    return new Take(
        in.text(),
        in.text(),
        in.number(),
        in.text(),
        Wish.valueOf(in.text()),
        in.between(100, 600_000),
        in.list(Held::read));
  }
}
