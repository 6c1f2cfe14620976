package io.escrowmq.storage.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/** Runs members in separate JVMs, which can be killed and paused. */
final class KilledMembers implements AutoCloseable {

  /** No member. */
  static final int NOBODY = -1;

  private static final Duration AWAIT_TIMEOUT = Duration.ofMinutes(2);

  /**
   * The number of acknowledgements that proves progress, because fewer may have been in flight
   * already.
   */
  private static final int PROGRESS = 5;

  private final Path folder;
  private final MemberLinks links;
  private final KillLedger ledger;
  private final RegisterHistories histories;
  private final WriteOutageRecorder silence;
  private final Member[] members;
  private int lives;

  /** A running member, and the state that it has printed. */
  private record Member(
      Process process, Thread listener, AtomicInteger acknowledged, AtomicLong end) {}

  KilledMembers(
      Path folder,
      MemberLinks links,
      KillLedger ledger,
      RegisterHistories histories,
      WriteOutageRecorder silence) {
    this.folder = folder;
    this.links = links;
    this.ledger = ledger;
    this.histories = histories;
    this.silence = silence;
    this.members = new Member[links.addresses().size()];
  }

  void start(int number) throws IOException {
    lives++;
    links.up(number);
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        .filter(flag ->
            flag.startsWith("--") || flag.startsWith("-XX:Tiered") || flag.startsWith("-Draft."))
        .forEach(command::add);
    command.add("-Djdk.net.hosts.file=" + links.hosts(number));
    command.addAll(List.of("-Xmx256m", "-XX:+UseSerialGC", "-cp"));
    command.add(System.getProperty("java.class.path"));
    command.addAll(List.of(MemberMain.class.getName(), folder.toString()));
    command.addAll(List.of(Integer.toString(number), Integer.toString(lives)));
    links.addresses().forEach(address -> command.add(address.toString()));
    Process process =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    AtomicInteger acknowledged = new AtomicInteger();
    AtomicLong end = new AtomicLong(-1);
    Thread listener =
        Thread.ofPlatform().daemon().start(() -> listen(number, process, acknowledged, end));
    members[number] = new Member(process, listener, acknowledged, end);
  }

  private void listen(int number, Process process, AtomicInteger acknowledged, AtomicLong end) {
    try (BufferedReader lines = process.inputReader(StandardCharsets.US_ASCII)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        if (ledger.add(line)) {
          acknowledged.incrementAndGet();
          silence.end();
        } else if (histories.add(line)) {
          // Judged at the end.
        } else if (line.startsWith(MemberMain.END)) {
          end.set(Long.parseLong(line.substring(MemberMain.END.length())));
        } else if (!line.startsWith(KillLedger.REMARK + " io.")) {
          System.out.println("member " + number + ": " + line);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Waits until a member has acknowledged a write that started after this call. */
  int awaitProgress() {
    return awaitProgress(NOBODY);
  }

  /** Like {@link #awaitProgress()}, for a member other than the given one. */
  int awaitProgress(int except) {
    int[] before = Stream.of(members).mapToInt(KilledMembers::acknowledged).toArray();
    return await(
        "a member that leads and writes",
        () -> {
          for (int number = 0; number < members.length; number++) {
            if (number != except && acknowledged(members[number]) > before[number] + PROGRESS) {
              return number;
            }
          }
          return null;
        });
  }

  private static int acknowledged(Member member) {
    return member == null ? Integer.MAX_VALUE - 100 : member.acknowledged().get();
  }

  /**
   * Waits until every member is open, and has caught up with the log that one of them had by then.
   */
  void awaitAll() {
    Stream.of(members).forEach(member -> member.end().set(-1));
    awaitEnds(0);
    awaitEnds(LongStream.of(ends()).max().orElseThrow());
  }

  private void awaitEnds(long atLeast) {
    boolean _ =
        await(
            "all members to have the log up to " + atLeast,
            () -> LongStream.of(ends()).min().orElseThrow() >= atLeast ? true : null);
  }

  /** Stops the load, waits until all members have the same log, and stops the members. */
  void finish() throws IOException, InterruptedException {
    tellAll(MemberMain.STOP);
    boolean _ =
        await(
            "the load to end",
            () ->
                Stream.of(members).allMatch(member -> member.end().get() == MemberMain.STOPPED)
                    ? true
                    : null);
    boolean _ =
        await(
            "all members to have the same log",
            () -> {
              long[] ends = ends();
              return ends[0] >= 0 && LongStream.of(ends).distinct().count() == 1 ? true : null;
            });
    close();
  }

  /**
   * Requests the members' log end positions, and returns the latest responses; -1 if there is none
   * yet.
   */
  private long[] ends() {
    tellAll(MemberMain.TELL_END);
    return Stream.of(members).mapToLong(member -> member.end().get()).toArray();
  }

  /** Kills a member with SIGKILL. Unlike in a power cut, unsynced data survives. */
  void kill(int number) throws IOException, InterruptedException {
    Member killed = members[number];
    boolean _ =
        killed
            .process()
            .toHandle()
            .destroyForcibly(); // Process.destroyForcibly would discard the member's unread output.
    int _ = killed.process().waitFor();
    killed.listener().join(); // The acknowledgements that the member has printed still count.
    members[number] = null;
    links.down(number);
  }

  /** Sends a signal to the member: {@code STOP} pauses it, and {@code CONT} resumes it. */
  void signal(int number, String name) throws IOException, InterruptedException {
    String pid = Long.toString(pid(number));
    assertThat(new ProcessBuilder("kill", "-" + name, pid).start().waitFor()).isZero();
  }

  long pid(int number) {
    return members[number].process().pid();
  }

  private <T> T await(String wish, TestGroup.Wish<T> look) {
    try {
      return Awaitility.await(wish)
          .atMost(AWAIT_TIMEOUT)
          .pollInterval(Duration.ofMillis(20))
          .until(look::look, java.util.Objects::nonNull);
    } catch (ConditionTimeoutException e) {
      askEveryone();
      throw new AssertionError(wish + ": what each member waits for is on standard output", e);
    }
  }

  /** Makes each member print its state, for diagnosis. */
  private void askEveryone() {
    tellAll(MemberMain.DESCRIBE);
    try {
      TimeUnit.SECONDS.sleep(2);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void tellAll(char command) {
    for (Member member : members) {
      if (member != null) {
        try {
          OutputStream in = member.process().getOutputStream();
          in.write(command);
          in.flush();
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
    }
  }

  @Override
  public void close() throws IOException, InterruptedException {
    for (int number = 0; number < members.length; number++) {
      if (members[number] != null) {
        kill(number);
      }
    }
  }
}
