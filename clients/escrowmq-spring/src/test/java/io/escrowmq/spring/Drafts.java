package io.escrowmq.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spring.internal.client.SharedClient;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.spring.internal.half.HalfMessagePath;
import io.escrowmq.spring.internal.messages.MessageDraft;
import io.escrowmq.spring.internal.sending.CommitPath;
import io.escrowmq.spring.internal.sending.PlainSender;
import io.escrowmq.spring.internal.template.DefaultOutbox;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Creates messages, clients and settings for tests. */
public final class Drafts {

  private Drafts() {}

  /** Returns a client whose address has no server. */
  public static SharedClient unconnected() {
    return new SharedClient(ServerAddress.of("127.0.0.1:1"), "nobody");
  }

  /** Returns the outbox settings of an application with the given name. */
  static OutboxSettings settings(String group) {
    return OutboxSettings.defaults(group, TransactionMode.HALF, false);
  }

  /** Holds a message in the current transaction, like a process that dies before its decision. */
  static void hold(HalfMessagePath path, MessageDraft message) {
    CommitPath.Participant participant = path.join();
    participant.add(message);
    participant.prepare();
  }

  /** Returns a message to the topic "events". */
  static MessageDraft of(String text) {
    return new MessageDraft(
        "events",
        ByteBuffer.wrap(text.getBytes(UTF_8)),
        null,
        List.of(),
        null,
        null,
        null,
        Map.of(),
        null);
  }

  static DefaultOutbox outbox(PlainSender plain, CommitPath path, OutboxSettings settings) {
    return new DefaultOutbox(plain.client(), path, Optional.empty(), settings);
  }

  /** Returns an outbox whose sends without a transaction go directly to a broker. */
  static DefaultOutbox direct(
      String servers, String group, TransactionMode mode, ApplicationDatabase database) {
    return DefaultOutbox.create(
        ServerAddress.of(servers),
        OutboxSettings.defaults(group, mode, false),
        Optional.of(database));
  }
}
