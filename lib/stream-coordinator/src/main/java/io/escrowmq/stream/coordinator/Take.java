package io.escrowmq.stream.coordinator;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.List;

/**
 * The heartbeat of a stream instance (a member), with which the instance acquires, keeps or
 * releases its tasks on one broker.
 *
 * @param id the id of the {@link Layout}
 * @param version the version of the member's {@link Plan}; a member whose version differs from the
 *     broker's gets no tasks
 * @param leaseMs the time without a request after which the member is removed
 * @param held the tasks that the member has in memory, none of which has uncommitted changes
 */
public record Take(
    String application,
    String id,
    long version,
    String member,
    Wish wish,
    int leaseMs,
    List<Held> held) {
  /** The operation that the member requests. */
  public enum Wish {
    /**
     * Rebalances: the member releases or acquires tasks until it has its even share of all tasks.
     */
    SHARE,
    /** Only renews the lease. */
    STAY,
    /** Releases all tasks. */
    LEAVE
  }

  /** A task's epoch and commit number, as its owner knows them. */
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
   * The response with the member's assigned tasks. The list is empty unless the request was {@link
   * Wish#SHARE}.
   *
   * @param revision the version of the task assignment; the member need not ask for tasks again
   *     until the broker reports a different one
   * @param replaced whether an instance with a different topology has started after this member
   * @param abandoned whether that other topology has had no instance for ten seconds, so that this
   *     member may register its own topology again
   */
  public record Answer(long revision, boolean replaced, List<TaskRow> tasks, boolean abandoned) {
    /** Creates a response about a topology that is not abandoned. */
    public Answer(long revision, boolean replaced, List<TaskRow> tasks) {
      this(revision, replaced, tasks, false);
    }

    public byte[] bytes() {
      return new ByteWriter(4096)
          .number(revision)
          .flag(replaced)
          .list(tasks, TaskRow::write)
          .flag(abandoned)
          .toArray();
    }

    public static Answer read(ByteReader in) {
      return new Answer(in.number(), in.flag(), in.list(TaskRow::read), in.flag());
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
