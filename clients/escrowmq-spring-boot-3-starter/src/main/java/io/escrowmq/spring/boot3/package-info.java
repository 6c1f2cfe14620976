/**
 * The parts that differ between Spring Boot 3.5 and Spring Boot 4: health indicators and Jackson 2.
 */
@NullMarked
package io.escrowmq.spring.boot3;

import org.jspecify.annotations.NullMarked;
