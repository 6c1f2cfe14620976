package io.escrowmq.storage.check;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.contract.WholeContract;
import java.util.Objects;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.support.TypeBasedParameterResolver;
import org.junit.platform.engine.support.store.Namespace;
import org.junit.platform.launcher.LauncherSession;

/**
 * All suites of the storage contract kit, run against the {@link EngineUnderTest} that is stored in
 * the JUnit launcher session.
 */
@ExtendWith(CheckedContract.FromSession.class)
final class CheckedContract extends WholeContract {

  private final EngineUnderTest engine;

  CheckedContract(EngineUnderTest engine) {
    this.engine = engine;
  }

  /** Sets the engine for the tests that the session runs from now on. */
  static void use(LauncherSession session, EngineUnderTest engine) {
    session.getStore().put(Namespace.GLOBAL, EngineUnderTest.class, engine);
  }

  @Override
  protected EngineUnderTest engine() {
    return engine;
  }

  static final class FromSession extends TypeBasedParameterResolver<EngineUnderTest> {

    @Override
    public EngineUnderTest resolveParameter(ParameterContext parameter, ExtensionContext context) {
      return Objects.requireNonNull(
          context
              .getStore(
                  ExtensionContext.StoreScope.LAUNCHER_SESSION, ExtensionContext.Namespace.GLOBAL)
              .get(EngineUnderTest.class, EngineUnderTest.class));
    }
  }
}
