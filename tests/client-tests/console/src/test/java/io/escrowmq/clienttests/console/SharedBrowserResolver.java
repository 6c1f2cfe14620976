package io.escrowmq.clienttests.console;

import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.support.TypeBasedParameterResolver;

/** Passes the one browser of the test run to a test as a parameter. */
final class SharedBrowserResolver extends TypeBasedParameterResolver<Browser> {

  static Browser browserOf(ExtensionContext context) {
    return context
        .getRoot()
        .getStore(ExtensionContext.Namespace.GLOBAL)
        .computeIfAbsent(Browser.class, _ -> Browser.start(), Browser.class);
  }

  @Override
  public Browser resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return browserOf(context);
  }
}
