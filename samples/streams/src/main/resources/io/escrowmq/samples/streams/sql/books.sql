-- Orders that are not paid within 30 minutes, and the revenue per day, into a database.
-- The demo replays past times, so event time must not follow the clock.
SET 'idle-after' = 'never';
SET 'table.local-time-zone' = 'Europe/Berlin';
CREATE TABLE orders (id STRING, shop STRING, amount DECIMAL(12,2),
  ts TIMESTAMP(3), WATERMARK FOR ts AS ts - INTERVAL '1' MINUTE);
CREATE TABLE receipts (order_id STRING, ts TIMESTAMP(3), WATERMARK FOR ts AS ts - INTERVAL '1' MINUTE);
CREATE TABLE unpaid (id STRING, amount DECIMAL(12,2)) WITH ('deliver-to' = 'books');
CREATE TABLE revenue (shop STRING, since TIMESTAMP(3), total DECIMAL(18,2), PRIMARY KEY (shop, since) NOT ENFORCED)
  WITH ('deliver-to' = 'books', 'table-name' = 'daily_revenue');

INSERT INTO unpaid SELECT o.id, o.amount FROM orders o
LEFT JOIN receipts r ON r.order_id = o.id AND r.ts BETWEEN o.ts AND o.ts + INTERVAL '30' MINUTE
WHERE r.order_id IS NULL;

INSERT INTO revenue SELECT shop, window_start, SUM(amount)
FROM TABLE(TUMBLE(TABLE orders, DESCRIPTOR(ts), INTERVAL '1' DAY))
GROUP BY shop, window_start, window_end;
