package io.escrowmq.http.api;

import org.jspecify.annotations.Nullable;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.AnnotatedParameter;
import tools.jackson.databind.introspect.NopAnnotationIntrospector;
import tools.jackson.databind.module.SimpleModule;

/**
 * Refuses a request that lacks a primitive member of its record. Jackson reads such a member as 0,
 * so that a receipt without an offset would name the queue's first message.
 */
public final class RequiredPrimitivesModule extends SimpleModule {
  @Override
  public void setupModule(SetupContext context) {
    context.insertAnnotationIntrospector(
        new NopAnnotationIntrospector() {
          @Override
          public @Nullable Boolean hasRequiredMarker(
              MapperConfig<?> config, AnnotatedMember member) {
            return member instanceof AnnotatedParameter && member.getRawType().isPrimitive()
                ? true
                : null;
          }
        });
  }
}
