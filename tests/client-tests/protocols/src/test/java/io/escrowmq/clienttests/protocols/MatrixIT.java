package io.escrowmq.clienttests.protocols;

import io.escrowmq.spi.protocol.testkit.ProtocolUnderTest;
import io.escrowmq.spi.protocol.testkit.ServerUnderTest;
import io.escrowmq.spi.protocol.testkit.WholeContract;
import java.util.List;

/** All protocols of the product, each with every other one. */
final class MatrixIT extends WholeContract {

  @Override
  protected List<ProtocolUnderTest> protocols() {
    return List.of(
        new RemotingProtocol(),
        new LightProtocol(),
        new GrpcProtocol(),
        new HttpProtocol(),
        new RestProtocol());
  }

  @Override
  protected ServerUnderTest.Source servers() {
    return new PackagedServerSource();
  }
}
