export * from '../admin-client/index.ts';
