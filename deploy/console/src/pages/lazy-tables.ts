/** The pages of Iceberg tables. They are built into a script that is loaded on first use. */
export { TablePage } from './tables/table.tsx'
export { Tables } from './tables/tables.tsx'
