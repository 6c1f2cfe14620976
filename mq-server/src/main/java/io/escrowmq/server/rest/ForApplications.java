package io.escrowmq.server.rest;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a controller that every authenticated user may call; the broker's services enforce each
 * user's permissions. All other controllers require an operator's role, see {@link RequiresRole}.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface ForApplications {}
