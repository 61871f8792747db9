// The scripts install these when they run, so the type check knows only their names.
declare module 'bullmq';
declare module 'ioredis';
declare module 'node:*';
declare module 'redis';
