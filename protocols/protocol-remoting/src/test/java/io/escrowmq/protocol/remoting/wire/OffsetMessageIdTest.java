package io.escrowmq.protocol.remoting.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

final class OffsetMessageIdTest {

  @Test
  void anIdHasAddressPortAndPositionInUpperCaseHex() {
    InetSocketAddress host = new InetSocketAddress(InetAddress.ofLiteral("192.0.2.171"), 10_911);
    assertThat(OffsetMessageId.joined(host, List.of(0x0123456789ABCDEFL, -1L)))
        .isEqualTo("C00002AB00002A9F0123456789ABCDEF,C00002AB00002A9FFFFFFFFFFFFFFFFF");
  }

  @Test
  void anIpv6AddressHasThirtyTwoDigits() {
    InetSocketAddress host = new InetSocketAddress(InetAddress.ofLiteral("2001:db8::f"), 1);
    assertThat(OffsetMessageId.of(host, 10))
        .isEqualTo("20010DB800000000000000000000000F" + "00000001" + "000000000000000A");
  }
}
