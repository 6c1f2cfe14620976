package io.escrowmq.protocol.http;

import io.escrowmq.spi.protocol.testkit.ProtocolUnderTest;
import io.escrowmq.spi.protocol.testkit.WholeContract;
import java.util.List;

/** Every suite of the kit. */
final class HttpContractIT extends WholeContract {

  @Override
  protected List<ProtocolUnderTest> protocols() {
    return List.of(new HttpUnderTest());
  }
}
