/** Tests of the whole demo on each storage engine, and of its audit. */
package io.escrowmq.samples.springbank.demo;
