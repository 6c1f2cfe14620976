package io.escrowmq.storage.raft.members;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.raft.FreePorts;
import io.escrowmq.storage.raft.library.MemberSecret;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verifies which peers a member without certificates accepts. */
final class MemberSecretTest {

  private static final Duration AWAIT_TIMEOUT = Duration.ofMinutes(1);
  private static final MemberCall CALL = new MemberCall.GetHistory(7);

  @TempDir private Path folder;
  private final List<Endpoint> addresses = FreePorts.find(2);
  private final AtomicInteger calls = new AtomicInteger();

  private Path folderOf(int member) {
    return folder.resolve("member-" + member);
  }

  private Path secretOf(int member) {
    return folderOf(member).resolve("member.secret");
  }

  private MemberTransport open(int member) throws IOException {
    return listening(
        member,
        Optional.of(
            MemberSecret.in(
                folderOf(member), addresses.get(member).toString(), TimeSource.system())));
  }

  private MemberTransport listening(int member, Optional<MemberSecret> secret) {
    MemberTransport transport = new MemberTransport(addresses.get(member), secret);
    transport.listen(call -> {
      calls.incrementAndGet();
      return new byte[] {4, 2};
    });
    return transport;
  }

  private MemberTransport unauthenticated(int member) {
    return listening(member, Optional.empty());
  }

  @Test
  void membersThatMayReadEachOthersSecretsTalk() throws Exception {
    try (MemberTransport one = open(0);
        MemberTransport other = open(1)) {
      assertThat(one.request(other.self(), CALL, AWAIT_TIMEOUT)).containsExactly(4, 2);
      assertThat(other.request(one.self(), CALL, AWAIT_TIMEOUT)).containsExactly(4, 2);
    }
    assertThat(Files.getPosixFilePermissions(secretOf(0)))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    String secret = Files.readString(secretOf(0));
    open(0).close();
    assertThat(secretOf(0)).as("kept for the next start").hasContent(secret);
  }

  @Test
  void whoShowsNothingIsNotHeard() throws Exception {
    try (MemberTransport member = open(0);
        MemberTransport stranger = unauthenticated(1)) {
      assertThatThrownBy(() -> stranger.request(member.self(), CALL, AWAIT_TIMEOUT))
          .isInstanceOf(IOException.class);
    }
    assertThat(calls).hasValue(0);
  }

  @Test
  void aSecretThatOthersCouldReadProvesNothing() throws Exception {
    try (MemberTransport one = open(0);
        MemberTransport other = open(1)) {
      Files.setPosixFilePermissions(secretOf(0), PosixFilePermissions.fromString("rw-r--r--"));
      assertThatThrownBy(() -> other.request(one.self(), CALL, AWAIT_TIMEOUT))
          .isInstanceOf(IOException.class);
    }
    assertThat(calls).hasValue(0);
    String open = Files.readString(secretOf(0));
    open(0).close();
    assertThat(Files.readString(secretOf(0))).isNotEqualTo(open);
  }

  @Test
  void aListenerWithoutASecretGetsNoRequest() throws Exception {
    try (MemberTransport member = open(0);
        MemberTransport stranger = unauthenticated(1)) {
      assertThatThrownBy(() -> member.request(stranger.self(), CALL, AWAIT_TIMEOUT))
          .isInstanceOf(IOException.class);
    }
    assertThat(calls).hasValue(0);
  }
}
