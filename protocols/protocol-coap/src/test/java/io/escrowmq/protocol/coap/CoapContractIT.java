package io.escrowmq.protocol.coap;

import static org.eclipse.californium.core.coap.CoAP.Code.POST;

import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.protocol.testkit.Login;
import io.escrowmq.spi.protocol.testkit.MessageKind;
import io.escrowmq.spi.protocol.testkit.ProtocolUnderTest;
import io.escrowmq.spi.protocol.testkit.Sender;
import io.escrowmq.spi.protocol.testkit.ServerUnderTest;
import io.escrowmq.spi.protocol.testkit.WholeContract;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.eclipse.californium.core.coap.CoAP;
import org.eclipse.californium.core.coap.Request;
import org.eclipse.californium.core.coap.Response;
import org.slf4j.LoggerFactory;

/** Every suite of the kit, with Californium's client over DTLS. */
final class CoapContractIT extends WholeContract {

  @Override
  protected List<ProtocolUnderTest> protocols() {
    return List.of(new Coap());
  }

  record Coap() implements ProtocolUnderTest {

    @Override
    public String id() {
      return "coap";
    }

    @Override
    public Map<MessageKind, String> cannotSend() {
      return Map.of(
          MessageKind.BATCHED,
          "a request has one message",
          MessageKind.TRANSACTIONAL,
          "there is no route for transactions");
    }

    @Override
    public int mostBodyBytes() {
      return CoapSettings.MAX_BODY_BYTES;
    }

    @Override
    public int mostPropertyBytes() {
      return 255;
    }

    @Override
    public boolean overDatagrams() {
      return true;
    }

    @Override
    public Sender sender(ServerUnderTest server, Login login) throws IOException {
      Sensor sensor = new Sensor(server.address("coap"), Optional.of(login));
      return new Sender() {
        @Override
        public void send(PlainMessage message) throws IOException {
          Response answer = sensor.ask(request(sensor, message));
          if (!answer.isSuccess()) {
            throw new IOException(
                answer.getCode() + " " + answer.getPayloadString() + " " + answer.getOptions());
          }
        }

        @Override
        public void close() {
          sensor.close();
        }
      };
    }

    private static Request request(Sensor sensor, PlainMessage message) {
      Map<String, String> named = new HashMap<>(message.properties());
      named.put("mq-keys", String.join(" ", message.keys()));
      named.put("mq-order", message.orderingKey());
      named.put(
          "mq-deliver-at", message.deliverAtMs() > 0 ? Long.toString(message.deliverAtMs()) : "");
      named.values().removeIf(String::isEmpty);
      Request request = sensor.request(POST, "t/" + message.topic());
      if (!message.tag().isEmpty()) {
        request.getOptions().addUriPath(message.tag());
      }
      named.forEach((name, value) -> request.getOptions().addUriQuery("p." + name + "=" + value));
      byte[] body = new byte[message.body().remaining()];
      message.body().duplicate().get(body);
      return request.setPayload(body);
    }

    @Override
    public AutoCloseable receiver(
        ServerUnderTest server, Login login, Wish wish, Consumer<PlainMessage> inbox)
        throws IOException {
      Sensor sensor = new Sensor(server.address("coap"), Optional.of(login));
      Thread thread = Thread.ofVirtual().start(() -> receive(sensor, wish, inbox));
      return () -> {
        thread.interrupt();
        thread.join();
        sensor.close();
      };
    }

    private static void receive(Sensor sensor, Wish wish, Consumer<PlainMessage> inbox) {
      try {
        while (!Thread.currentThread().isInterrupted()) {
          Response answer =
              sensor.ask(POST, "g/" + wish.consumerGroup() + "/" + wish.topic() + "?wait=20", "");
          if (answer.getCode() == CoAP.ResponseCode.CREATED) {
            inbox.accept(plain(answer));
            sensor.acknowledge(answer);
          } else if (answer.getCode() == CoAP.ResponseCode.FORBIDDEN) {
            return;
          }
        }
      } catch (IOException e) {
        LoggerFactory.getLogger(Coap.class)
            .info("the receiver of {} ends: {}", wish.topic(), e.toString());
      }
    }

    private static PlainMessage plain(Response message) {
      Map<String, String> named = new HashMap<>();
      message
          .getOptions()
          .getLocationQuery()
          .forEach(
              it -> named.put(it.split("=", 2)[0].replaceFirst("^p\\.", ""), it.split("=", 2)[1]));
      String[] path = named.remove("path").split("/", 2);
      String keys = named.remove("mq-keys");
      String order = named.remove("mq-order");
      String time = named.remove("mq-deliver-at");
      return new PlainMessage(
          path[0],
          ByteBuffer.wrap(message.getPayload()),
          path.length > 1 ? path[1] : "",
          keys == null ? List.of() : List.of(keys.split(" ", -1)),
          order == null ? "" : order,
          time == null ? 0 : Long.parseLong(time),
          named);
    }
  }
}
