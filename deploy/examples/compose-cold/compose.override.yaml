# Put this beside the application's Compose file. The fence needs a subnet that is the same in every region, and that Docker
# never assigns to another project or a drill.
networks:
  default:
    ipam:
      config:
        - subnet: 10.213.0.0/24
