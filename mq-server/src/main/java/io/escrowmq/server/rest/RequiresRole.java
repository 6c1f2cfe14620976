package io.escrowmq.server.rest;

import io.escrowmq.spi.protocol.security.Role;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Declares the role that an operator route requires. On a controller, it applies to all methods
 * without their own annotation. An unannotated route requires {@link Role#ADMIN}.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
public @interface RequiresRole {

  Role value();
}
