package io.escrowmq.clienttests.protocols;

import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.protocol.testkit.Login;
import io.escrowmq.spi.protocol.testkit.MessageKind;
import io.escrowmq.spi.protocol.testkit.ProtocolUnderTest;
import io.escrowmq.spi.protocol.testkit.Sender;
import io.escrowmq.spi.protocol.testkit.ServerUnderTest;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** The REST API, which sends in transactions and has no consumers. */
record RestProtocol() implements ProtocolUnderTest {

  static final String ID = "rest";

  @Override
  public String id() {
    return ID;
  }

  @Override
  public Map<MessageKind, String> cannotSend() {
    return Arrays.stream(MessageKind.values())
        .filter(kind -> kind != MessageKind.TRANSACTIONAL)
        .collect(Collectors.toMap(kind -> kind, _ -> "it sends in transactions only"));
  }

  @Override
  public Optional<String> cannotReceive() {
    return Optional.of("it looks messages up and has no consumers");
  }

  @Override
  public Sender sender(ServerUnderTest server, Login login) {
    return new RestSender(new RestClient(server, ID, login));
  }

  /** Sends a request without a topic, which the server rejects. */
  @Override
  public AutoCloseable receiver(
      ServerUnderTest server, Login login, Wish wish, Consumer<PlainMessage> inbox) {
    RestClient.Answer answer =
        new RestClient(server, ID, login).call("GET", "/api/v1/messages?topic=" + wish.topic(), "");
    if (answer.status() >= 300) {
      throw new UnsupportedOperationException(answer.toString());
    }
    return () -> {};
  }
}
