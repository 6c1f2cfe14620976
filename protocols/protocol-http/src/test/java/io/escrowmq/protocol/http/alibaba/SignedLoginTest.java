package io.escrowmq.protocol.http.alibaba;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpVersion;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The request and the signature are those of the test of the SDK for Node.js. */
final class SignedLoginTest {

  private static final long SIGNED_MS = Instant.parse("2017-04-11T10:09:19Z").toEpochMilli();

  private static HttpRequest request(String address) {
    HttpRequest request = new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.PUT, address);
    request
        .headers()
        .add("Content-MD5", "574683b3684e3cff610afa155cc2506d")
        .add("Date", "Tue, 11 Apr 2017 10:09:19 GMT")
        .add("Content-Type", "text/xml")
        .add("X-MQ-Version", "2015-06-06")
        .add("Authorization", "MQ ann:G7NRBqmP9XfhTJ/pV3AgYQtXaaU=");
    return request;
  }

  private static Principal ann(String secret) {
    return new Principal(
        new User("ann", new Secret(secret), User.Type.NORMAL, User.Status.ENABLED),
        new Acl("ann", List.of(), List.of()));
  }

  @Test
  void aSignatureIsOneUsersUnderOneRequest() {
    SignedLogin login = SignedLogin.of(request("/"), SIGNED_MS).orElseThrow();
    assertThat(login.name()).isEqualTo("ann");
    assertThat(login.isSignedBy(ann("ACCESS_KEY_SECRET"))).isTrue();
    assertThat(login.isSignedBy(ann("another"))).isFalse();
    SignedLogin elsewhere = SignedLogin.of(request("/topics"), SIGNED_MS).orElseThrow();
    assertThat(elsewhere.isSignedBy(ann("ACCESS_KEY_SECRET"))).isFalse();
  }

  @Test
  void itHoldsForAQuarterOfAnHour() {
    long quarterMs = Duration.ofMinutes(15).toMillis();
    assertThat(SignedLogin.of(request("/"), SIGNED_MS + quarterMs)).isPresent();
    assertThat(SignedLogin.of(request("/"), SIGNED_MS - quarterMs)).isPresent();
    assertThatThrownBy(() -> SignedLogin.of(request("/"), SIGNED_MS + quarterMs + 1))
        .isInstanceOf(BrokerException.class)
        .hasMessageContaining("2017");
    HttpRequest undated = request("/");
    undated.headers().remove("Date");
    assertThatThrownBy(() -> SignedLogin.of(undated, SIGNED_MS))
        .isInstanceOf(BrokerException.class)
        .hasMessageContaining("not a valid date");
  }

  @Test
  void otherLoginsAreNotItsBusiness() {
    HttpRequest basic = request("/");
    basic.headers().set("Authorization", "Basic YTpi");
    assertThat(SignedLogin.of(basic, SIGNED_MS)).isEmpty();
  }
}
