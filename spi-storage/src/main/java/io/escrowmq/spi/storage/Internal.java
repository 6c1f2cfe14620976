package io.escrowmq.spi.storage;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a type of an SPI that is public only because the server's modules share it. A plug-in does
 * not need such a type, its nested types, or a method that takes or returns them. An internal type
 * may change or move in any release.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface Internal {}
