package io.escrowmq.protocol.grpc;

import static io.escrowmq.protocol.grpc.WireClient.bodies;
import static io.escrowmq.protocol.grpc.WireClient.named;
import static io.escrowmq.protocol.grpc.WireClient.producing;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.escrowmq.protocol.grpc.v2.ClientType;
import io.escrowmq.protocol.grpc.v2.Code;
import io.escrowmq.protocol.grpc.v2.HeartbeatRequest;
import io.escrowmq.protocol.grpc.v2.QueryRouteRequest;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** gRPC enforces the same users and permissions as the other protocols. */
final class SecurityTest {

  private final SecuredBroker secured = new SecuredBroker();
  private final GrpcFixture fixture = secured.fixture();

  @BeforeEach
  void users() {
    fixture.topic("orders", 1).topic("secrets", 1);
    secured.user("shop", "Topic:orders", "Pub", "Topic:orders", "Sub", "Group:shop", "Sub");
  }

  @AfterEach
  void stop() {
    fixture.close();
  }

  @Test
  void aUserDoesWhatItMayAndNothingElse() throws Exception {
    try (WireClient client = secured.client("shop", "secret-of-shop")) {
      assertThat(client.send(client.message("orders", "x")).getStatus().getCode())
          .isEqualTo(Code.OK);
      assertThat(bodies(client.receive(client.receiving("shop", "orders")))).containsExactly("x");

      assertThat(client.send(client.message("secrets", "x")).getStatus().getCode())
          .isEqualTo(Code.FORBIDDEN);
      assertThat(client.first(client.receiving("other", "orders")).getStatus().getCode())
          .isEqualTo(Code.FORBIDDEN);
    }
  }

  @Test
  void theRightIsAskedBeforeABodyIsUnpacked() throws Exception {
    try (WireClient client = secured.client("shop", "secret-of-shop")) {
      var broken = client.packed("secrets", new byte[0]).setBody(ByteString.copyFromUtf8("x"));
      assertThat(client.send(broken).getStatus().getCode()).isEqualTo(Code.FORBIDDEN);
      var allowed = client.packed("orders", new byte[0]).setBody(ByteString.copyFromUtf8("x"));
      assertThat(client.send(allowed).getStatus().getCode()).isEqualTo(Code.MESSAGE_CORRUPTED);
    }
  }

  @Test
  void whoeverIsNotKnownGetsNoFurther() throws Exception {
    QueryRouteRequest route = QueryRouteRequest.newBuilder().setTopic(named("orders")).build();
    try (WireClient stranger = fixture.client("c");
        WireClient wrong = secured.client("shop", "guessed")) {
      assertThat(stranger.calls().queryRoute(route).getStatus().getCode())
          .isEqualTo(Code.UNAUTHORIZED);
      assertThat(wrong.calls().queryRoute(route).getStatus().getCode())
          .isEqualTo(Code.UNAUTHORIZED);
      assertThat(stranger.first(stranger.receiving("shop", "orders")).getStatus().getCode())
          .isEqualTo(Code.UNAUTHORIZED);
      assertThat(stranger.telemetry(producing("orders")).end()).startsWith("UNAUTHENTICATED");
    }
  }

  @Test
  void nobodySpeaksForTheClientOfAnotherUser() throws Exception {
    HeartbeatRequest beat =
        HeartbeatRequest.newBuilder().setClientType(ClientType.PRODUCER).build();
    try (WireClient shop = secured.client("shop", "secret-of-shop");
        WireClient admin = secured.client("admin", "secret-of-admin")) {
      shop.telemetry(producing("orders")).next();
      assertThat(shop.calls().heartbeat(beat).getStatus().getCode()).isEqualTo(Code.OK);
      assertThat(admin.calls().heartbeat(beat).getStatus().getCode())
          .isEqualTo(Code.UNRECOGNIZED_CLIENT_TYPE);
    }
  }
}
