package io.escrowmq.spi.protocol.testkit;

import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Provides all suites of a test class with one server, which is closed at the end of the test run.
 */
final class SharedClients implements BeforeAllCallback {

  @Override
  public void beforeAll(ExtensionContext context) {
    ProtocolContract suite = (ProtocolContract) context.getRequiredTestInstance();
    WholeContract whole =
        (WholeContract) context.getRequiredTestInstances().getAllInstances().getFirst();
    suite.begin(
        whole,
        context
            .getRoot()
            .getStore(ExtensionContext.Namespace.create(SharedClients.class))
            .computeIfAbsent(
                whole.getClass(),
                _ -> new KitClients(whole.protocols(), whole.servers().shared(whole.protocols())),
                KitClients.class));
  }
}
